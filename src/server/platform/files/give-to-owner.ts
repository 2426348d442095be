/**
 * Lets root give what it has written to the user of a member. That user controls the parent
 * directory, and must not be able to turn this against other files with a link.
 */
import * as fs from 'node:fs';
import { otherOwner } from './other-owner.ts';

/** Links, and directories that are not root's, are skipped. */
export interface Gift {
  /** Directories whose contents are given. They stay root's, so that nobody can change them meanwhile. */
  readonly contents?: readonly string[];
  /** Directories that are given without their contents. */
  readonly directories?: readonly string[];
}

/** Does nothing unless this process is root's, and `model` is another user's. Throws a system error. */
export function giveToOwner(model: string, { contents = [], directories = [] }: Gift): void {
  if (otherOwner(model) === undefined) return;
  const { uid, gid } = fs.statSync(model);
  for (const path of contents) {
    const [before, { dev, ino, uid: holder }] = [process.cwd(), fs.lstatSync(path)];
    process.chdir(path);
    try {
      const entered = fs.statSync('.');
      if (entered.dev !== dev || entered.ino !== ino || holder !== 0) continue;
      for (const name of fs.readdirSync('.', { recursive: true, encoding: 'utf8' }))
        fs.lchownSync(name, uid, gid);
    } finally {
      process.chdir(before);
    }
  }
  for (const path of directories.filter((one) => fs.existsSync(one))) {
    if (fs.lstatSync(path).isSymbolicLink()) continue;
    const descriptor = fs.openSync(path, fs.constants.O_DIRECTORY | fs.constants.O_NOFOLLOW);
    try {
      if (fs.fstatSync(descriptor).uid === 0) fs.fchownSync(descriptor, uid, gid);
    } finally {
      fs.closeSync(descriptor);
    }
  }
}
