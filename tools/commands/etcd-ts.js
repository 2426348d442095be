#!/usr/bin/env node
require('./run.js').run('etcd-ts');
