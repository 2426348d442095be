/** Reads sizes as Go's runtime (`512MiB`) and Kubernetes (`512Mi`, `1.5G`) write them. */

const SIZE = /^(\d+(?:\.\d+)?) ?(?:([KMGT])(i?))?B?$/i;

/** The bytes that `text` stands for; undefined if it is not a size. Units without `i` are decimal. */
export function readByteSize(text: string): number | undefined {
  const [, digits, prefix = '', binary = ''] = SIZE.exec(text.trim()) ?? [];
  if (digits === undefined) return undefined;
  const power = prefix === '' ? 0 : 'KMGT'.indexOf(prefix.toUpperCase()) + 1;
  const bytes = Math.floor(Number(digits) * (binary === '' ? 1000 : 1024) ** power);
  return Math.min(bytes, Number.MAX_SAFE_INTEGER);
}
