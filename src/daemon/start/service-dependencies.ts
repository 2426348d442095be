/** What the earlier start phases provide to the services of a member. */

import type { SelfHealingPorts } from '../../features/self-healing/self-healing.ts';
import type { AskPeers } from '../../member/runtime/corruption/peer-hashes.ts';
import type { Member } from '../../member/runtime/member.ts';
import type { DiskMeters } from '../../server/metrics-page/disk-series.ts';
import type { CertificateExpiry } from '../../server/net/tls/certificate-expiry.ts';
import type { HttpPeerTransport } from '../../server/peer/http-peer-transport.ts';
import type { ExtensionRpcClient } from '../../server/peer/rpc/extension-rpc-client.ts';
import type { NamedLogger } from '../../server/platform/logging/logger.ts';
import type { MainThreadProfiler } from '../../server/platform/profiler.ts';
import type { Row } from '../../v2/index.ts';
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
