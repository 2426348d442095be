/** All texts in Simplified Chinese. */
import type { Texts } from './en.ts';
import { access } from './zh/access.ts';
import { clients } from './zh/clients.ts';
import { cluster } from './zh/cluster.ts';
import { general } from './zh/general.ts';
import { keys } from './zh/keys.ts';
import { limits } from './zh/limits.ts';
import { usage } from './zh/usage.ts';

export const zh: Texts = { ...general, ...cluster, ...keys, ...access, usage, clients, limits };
