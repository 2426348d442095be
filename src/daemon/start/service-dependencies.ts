/** What the earlier start phases provide to the services of a member. */
import type { Row } from '../../v2/index.ts';
import type { AskPeers } from '../member/corruption/peer-hashes.ts';
import type { Member } from '../member/member.ts';
import type { DiskMeters } from '../metrics/disk-series.ts';
import type { CertificateExpiry } from '../net/tls/certificate-expiry.ts';
import type { HttpPeerTransport } from '../peer/http-peer-transport.ts';
import type { ExtensionRpcClient } from '../peer/rpc/extension-rpc-client.ts';
import type { NamedLogger } from '../platform/logging/logger.ts';
import type { MainThreadProfiler } from '../platform/profiler.ts';
import type { SelfHealingPorts } from '../self-healing/self-healing.ts';
import type { OptionalCode } from './optional-code.ts';

export interface ServingParts
  extends Pick<SelfHealingPorts, 'provenance' | 'mountPoints' | 'hasSnapshot'> {
  readonly code: OptionalCode;
  readonly member: Member;
  readonly transport: HttpPeerTransport;
  readonly extensionRpc: ExtensionRpcClient;
  readonly disk: DiskMeters;
  readonly certificates: CertificateExpiry;
  readonly askPeers: AskPeers;
  /** Whether the client port is not served yet. */
  readonly isStarting: () => boolean;
  readonly profiler: MainThreadProfiler | undefined;
  /** v2 keys from etcd's data directory that are still to be imported. */
  readonly pendingV2Rows: readonly Row[];
  readonly logger: NamedLogger;
}
