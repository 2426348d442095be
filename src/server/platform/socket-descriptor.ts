import type { Socket } from 'node:net';

/**
 * The descriptor of an open socket, else -1. Node has no public API for it, but `_handle.fd` exists
 * in all versions.
 */
export function descriptorOf(socket: Socket): number {
  return (socket as { readonly _handle?: { readonly fd?: number } | null })._handle?.fd ?? -1;
}
