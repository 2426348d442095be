/** v2 paths: normalized, absolute byte strings (latin1). The root is `/`. */

export const ROOT = '/';

export function parentOf(path: string): string {
  const slash = path.lastIndexOf('/');
  return slash <= 0 ? ROOT : path.slice(0, slash);
}

export function nameOf(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1);
}

export function childOf(directory: string, name: string): string {
  return directory === ROOT ? `/${name}` : `${directory}/${name}`;
}

/** A path's ancestors, excluding the root, then the path itself: `/a`, `/a/b` for `/a/b`. */
export function stepsTo(path: string): string[] {
  const steps: string[] = [];
  for (let at = path.indexOf('/', 1); at > 0; at = path.indexOf('/', at + 1)) {
    steps.push(path.slice(0, at));
  }
  if (path !== ROOT) steps.push(path);
  return steps;
}

/** Whether `path` is inside the directory `directory`, at any depth. */
export function isBelow(path: string, directory: string): boolean {
  if (directory === ROOT) return path !== ROOT;
  return path.startsWith(directory) && path[directory.length] === '/';
}

/** Whether directory listings omit a node with this name. */
export function isHidden(name: string): boolean {
  return name.startsWith('_');
}

/** The closest ancestor of `path` that does not show it, because a hidden name lies between them. */
export function hidingAncestor(path: string): string | undefined {
  const slash = path.lastIndexOf('/_');
  return slash < 0 ? undefined : path.slice(0, slash) || ROOT;
}

/** Whether a path has no empty name. The root has one. */
export function hasOnlyNames(path: string): boolean {
  return !path.endsWith('/') && !path.includes('//');
}
