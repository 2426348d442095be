import { type HeaderKind, kindOfField, kindOfName } from './header-kind.ts';

/** Per-field overhead in HPACK size calculations (RFC 7541 section 4.1). */
export const FIELD_OVERHEAD_BYTES = 32;

/** An immutable header field. Name and value are Latin-1 strings. */
export class HeaderField {
  readonly name: string;
  readonly value: string;
  /** The field's size for the limits on the dynamic table and the header list. */
  readonly bytes: number;
  /** The kind implied by the name alone. Reused by fields that refer to this name by index. */
  readonly nameKind: HeaderKind;
  readonly kind: HeaderKind;

  constructor(name: string, value: string, nameKind: HeaderKind = kindOfName(name)) {
    this.name = name;
    this.value = value;
    this.bytes = name.length + value.length + FIELD_OVERHEAD_BYTES;
    this.nameKind = nameKind;
    this.kind = kindOfField(nameKind, value);
  }
}
