import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { type Browser, chromium } from 'playwright-core';

/** Starts the system's Chromium. Names below `.test` lead to this machine, and no other name anywhere. */
export function launchChromium(): Promise<Browser> {
  const onPath = (process.env['PATH'] ?? '')
    .split(delimiter)
    .map((folder) => join(folder, 'chromium'));
  const executablePath = process.env['CHROMIUM'] ?? onPath.find((path) => existsSync(path));
  assert.ok(executablePath !== undefined, 'needs chromium on the PATH, or its path in CHROMIUM');
  const rules = 'MAP *.test 127.0.0.1, MAP localhost 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1';
  return chromium.launch({
    executablePath,
    args: ['--no-proxy-server', `--host-resolver-rules=${rules}`],
    ignoreDefaultArgs: ['--hide-scrollbars', '--disable-back-forward-cache'],
  });
}
