/** Formats a Kubernetes object for display. Loaded lazily, together with its field table. */
import { kubernetesObject, yamlOf } from '../bytes/kubernetes.ts';
import table from '../bytes/kubernetes-fields.json';
import { type Bytes, bytesOf, shellLine } from '../bytes/text.ts';

interface Named {
  readonly kind?: string;
  readonly name?: string;
  readonly namespace?: string;
  readonly ownerReferences?: readonly Named[];
}

export interface KubernetesView {
  readonly yaml: string;
  readonly title: string;
  readonly owner: string | undefined;
  readonly command: string | undefined;
}

export function kubernetesView(value: Bytes): KubernetesView | undefined {
  const object = kubernetesObject(table, value);
  if (object === undefined) return undefined;
  const kind = String(object['kind']);
  const { name = '', namespace, ownerReferences } = (object['metadata'] ?? {}) as Named;
  const owner = ownerReferences?.[0];
  const scope = namespace === undefined ? [] : [`--namespace=${namespace}`];
  const group = /^(.+)\//.exec(String(object['apiVersion']))?.[1];
  const resource = `${kind.toLowerCase()}${group === undefined ? '' : `.${group}`}/${name}`;
  return {
    yaml: yamlOf(object),
    title: `${kind} ${name}`,
    owner: owner && `${owner.kind} ${owner.name}`,
    command:
      name === '' ? undefined : shellLine(['kubectl', 'edit', resource, ...scope].map(bytesOf)),
  };
}
