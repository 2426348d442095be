import { count } from '../numbers.ts';

/** A number with a regular English noun, such as `1 key` or `1,000 keys`. */
export const some = (n: number, noun: string): string => `${count(n)} ${noun}${n === 1 ? '' : 's'}`;
