export { BboltCheck, type BboltCheckReport } from './bbolt-check.ts';
export { BboltError, type BboltErrorCode } from './bbolt-error.ts';
export { BboltFile } from './bbolt-file.ts';
export { type BboltPlan, BboltWriter } from './bbolt-writer.ts';
export { BboltBucket, type BboltCursor, type BboltRow } from './bucket.ts';
export { EtcdLayout } from './etcd-layout.ts';
export { encodeMetaPages, type Meta } from './meta-page.ts';
export { KEY_BYTES_MAX } from './page-format.ts';
export { bytesSource, type PageSource } from './page-source.ts';
