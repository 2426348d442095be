/**
 * Writes the console's table of Kubernetes fields: numbers and names alone. Arguments: the
 * folders of the Go modules k8s.io/api and k8s.io/apimachinery.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import protobuf from 'protobufjs';

/** Types that JSON has as one value, by the letters of `src/features/console/front-end/bytes/kubernetes.ts`. */
const LETTERS: Readonly<Record<string, string>> = {
  string: 's',
  bool: 'b',
  bytes: 'y',
  int32: 'i',
  int64: 'i',
  Time: 't',
  MicroTime: 't',
  Quantity: 'q',
  IntOrString: 'o',
  FieldsV1: 'j',
  RawExtension: 'j',
};

const root = new protobuf.Root();
/** The body of each message's Go type, which knows the names in JSON. */
const structs = new Map<protobuf.Type, string>();

for (const module of process.argv.slice(2)) {
  const files = readdirSync(module, { recursive: true, encoding: 'utf8' }).sort();
  for (const file of files.filter(
    (path) => path.endsWith('generated.proto') && !path.includes('testapi'),
  )) {
    const { package: name = '' } = protobuf.parse(readFileSync(join(module, file), 'utf8'), root, {
      keepCase: true,
    });
    const sources = files.filter(
      (path) => dirname(path) === dirname(file) && /types[^/]*\.go$/.test(path),
    );
    const text = sources.map((path) => readFileSync(join(module, path), 'utf8')).join('\n');
    for (const [, type, body = ''] of text.matchAll(/^type (\w+) struct \{$(.*?)^\}/gms)) {
      const found = root.lookup(`.${name}.${type}`);
      if (found instanceof protobuf.Type) structs.set(found, body);
    }
  }
}

const types = [...structs.keys()].filter(
  ({ fields }) => fields['metadata']?.type.endsWith('ObjectMeta') === true,
);
const kinds = Object.fromEntries(
  types.map(({ fullName }, at) => [fullName.split('.').slice(-3).join('/'), at]),
);

function typeOf(field: protobuf.Field): string | number {
  const inner = field.resolve().resolvedType as protobuf.Type | null;
  const letter = LETTERS[inner?.name ?? field.type];
  if (letter !== undefined || inner === null) return letter ?? '?';
  return types.includes(inner) ? types.indexOf(inner) : types.push(inner) - 1;
}

function entryOf(field: protobuf.Field, struct: string): string {
  const line =
    new RegExp(`^\\t[^/\\n][^\\n]*protobuf:"\\w+,${field.id}[,"].*$`, 'm').exec(struct)?.[0] ?? '';
  const name = /json:"([^,"]*)/.exec(line)?.[1] ?? field.name;
  const type = typeOf(field);
  const keepsZero = typeof type === 'string' && (line.includes('*') || !line.includes('omitempty'));
  const shape = (field.map && '{') || (field.repeated && '[') || (keepsZero && '*') || '';
  return `${name}:${shape}${type}`;
}

const messages: string[] = [];
// The list grows while it is gone through.
for (const type of types) {
  const entries: string[] = [];
  for (const field of type.fieldsArray)
    entries[field.id - 1] = entryOf(field, structs.get(type) ?? '');
  messages.push(entries.join());
}
writeFileSync(
  'src/features/console/front-end/bytes/kubernetes-fields.json',
  `${JSON.stringify({ kinds, messages }, undefined, 2)}\n`,
);
