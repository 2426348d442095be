/** All texts of the console. Other languages have the same type, so a missing text does not compile. */
import { access } from './en/access.ts';
import { clients } from './en/clients.ts';
import { cluster } from './en/cluster.ts';
import { general } from './en/general.ts';
import { keys } from './en/keys.ts';
import { limits } from './en/limits.ts';
import { usage } from './en/usage.ts';

export const en = { ...general, ...cluster, ...keys, ...access, usage, clients, limits };

export type Texts = typeof en;
