/** The script `name` in the directory of `module`, which is bundled, compiled or run as TypeScript. */
export function scriptUrl(name: string, module: string): URL {
  return new URL(`${name}.${module.endsWith('.ts') ? 'ts' : 'js'}`, module);
}
