/** Reads PEM files (RFC 7468): blocks of base64 with a label, and any text between them. */

export interface PemBlock {
  /** The kind of the block, such as `CERTIFICATE`. */
  readonly label: string;
  /** The whole block, from `-----BEGIN` to the end of its last line. */
  readonly text: string;
}

const BLOCK = /-----BEGIN ([A-Z0-9 ]+)-----\r?\n[\s\S]*?-----END \1-----/g;

/** The blocks of a file in their order. */
export function pemBlocks(contents: Buffer): PemBlock[] {
  const found = contents.toString('latin1').matchAll(BLOCK);
  return [...found].map(([text, label = '']) => ({ label, text }));
}

/** The bytes that a block encodes, without the header lines (`Name: value`) of old files. */
export function pemBytes({ text }: PemBlock): Buffer {
  const lines = text.split(/\r?\n/).slice(1, -1);
  return Buffer.from(lines.filter((line) => !line.includes(':')).join(''), 'base64');
}
