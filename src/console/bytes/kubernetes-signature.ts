/** Recognizes the objects of a Kubernetes API server. The server's write guard uses this too. */
import type { Bytes } from './text.ts';

/** {@link isKubernetes} reads no more than this of a key or value. */
export const SIGNATURE_BYTES = 16;

/** Protobuf and encrypted objects under any prefix, and custom resources under the default one. */
export function isKubernetes(key: Bytes, value: Bytes): boolean {
  if (value.startsWith('k8s\0') || value.startsWith('k8s:enc:')) return true;
  return key.startsWith('/registry/') && /^\{"(?:apiVersion|kind)":/.test(value);
}
