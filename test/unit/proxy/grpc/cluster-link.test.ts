import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { findEndpoints } from '../../../../src/proxy/grpc/cluster-link.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';

const endpoints = ['configured:2379'];

/** A DNS resolver with one SRV record, for a member without TLS. */
const names = {
  services: (service: string) =>
    service === 'etcd-client'
      ? Promise.resolve([{ target: 'a.example.', port: 2379, priority: 0, weight: 0 }])
      : Promise.reject(new TypeError('no such host')),
};

function find(isInsecure: boolean): Promise<readonly string[]> {
  const discovery = { domain: 'example', serviceName: '', isInsecure, trustedCaFile: '' };
  return findEndpoints({ endpoints, discovery }, { names, logger: new RecordingLogger() });
}

describe('proxy: DNS SRV discovery', () => {
  it('endpoints without TLS are used only with --insecure-discovery', async () => {
    assert.deepEqual(await find(true), ['http://a.example.:2379']);
    assert.deepEqual(await find(false), endpoints);
  });
});
