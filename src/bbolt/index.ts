export { BboltCheck, type BboltCheckReport } from './bbolt-check.ts';
export { BboltError } from './bbolt-error.ts';
export { BboltFile } from './bbolt-file.ts';
export { type BboltPlan, BboltWriter } from './bbolt-writer.ts';
export { BboltBucket, type BboltRow } from './bucket.ts';
export { EtcdLayout } from './etcd-layout.ts';
export { chooseMeta, encodeMetaPages } from './meta-page.ts';
export { KEY_BYTES_MAX } from './page-format.ts';
export { bytesSource, type PageSource, readAsync } from './page-source.ts';
