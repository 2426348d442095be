/** Replaces `src/server/platform/installed-files.ts` in the executable. */
import { getAsset } from 'node:sea';
import type * as Installed from '../../../src/server/platform/installed-files.ts';
import { KOFFI, loadAddon } from './addons.ts';

// The bundler includes what is required by a literal name, and runs it at the first call.
const PACKAGES: Readonly<Record<Installed.OnDemandPackage, () => unknown>> = {
  '@node-rs/crc32': () => loadAddon('@node-rs/crc32'),
  'fs-native-extensions': (): unknown => require('fs-native-extensions'),
  koffi: () => loadAddon(KOFFI),
  ws: (): unknown => require('ws'),
};

export const requirePackage: typeof Installed.requirePackage = (name) => PACKAGES[name]();

export const levelAddonFiles: typeof Installed.levelAddonFiles = () => [];

export const readConsoleFiles: typeof Installed.readConsoleFiles = () => {
  const names = JSON.parse(getAsset('console', 'utf8')) as string[];
  return new Map(names.map((name) => [name, new Uint8Array(getAsset(`console/${name}`))]));
};
