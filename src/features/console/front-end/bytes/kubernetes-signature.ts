/** Recognizes the objects of a Kubernetes API server. The server's write guard uses this too. */
import type { Bytes } from './text.ts';

/** {@link isKubernetes} reads no more than this of a key, and of a value outside the storage prefixes. */
export const SIGNATURE_BYTES = 16;

const CBOR_SELF_DESCRIBED = '\xd9\xd9\xf7';

/** Whether the key is under the API server's default `--etcd-prefix`, or that of OpenShift. */
export function hasStoragePrefix(key: Bytes): boolean {
  return /^\/(?:registry|kubernetes\.io|openshift\.io)\//.test(key);
}

/** Protobuf and encrypted objects under any prefix, and custom resources under a storage prefix. */
export function isKubernetes(key: Bytes, value: Bytes): boolean {
  if (value.startsWith('k8s\0') || value.startsWith('k8s:enc:')) return true;
  if (!hasStoragePrefix(key)) return false;
  if (value.startsWith(CBOR_SELF_DESCRIBED) || value.startsWith('{"kind":')) return true;
  // The fields of a custom resource are sorted, so others may precede `apiVersion`.
  return value.startsWith('{') && value.includes('"apiVersion":');
}
