import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { expositionOf } from '../../../../src/server/metrics-page/exposition.ts';
import { peerSeries } from '../../../../src/server/metrics-page/peer-series.ts';
import { PeerMeters } from '../../../../src/server/peer/peer-meters.ts';
import { SERVED } from '../../../support/metrics/expected-metrics.ts';
import {
  labelNamesOf,
  parsePrometheus,
  valueOf,
} from '../../../support/metrics/prometheus-text.ts';

/** The page of member 0xa in a cluster with 0xb, from which 0xc was removed. */
async function page(meters: PeerMeters, localId = 0xan) {
  const cluster = { localId, members: [{ id: 0xan }, { id: 0xbn }], removed: [0xcn] };
  const { series } = peerSeries({ cluster }, meters);
  return parsePrometheus(expositionOf(series));
}

describe('peer series', () => {
  it('no traffic -> only known_peers, including this member and removed members', async () => {
    const found = await page(new PeerMeters());
    assert.deepEqual([...found.keys()], ['etcd_network_known_peers']);
    const known = (Remote: string): number | undefined =>
      valueOf(found, 'etcd_network_known_peers', { Local: 'a', Remote });
    assert.deepEqual([known('a'), known('b'), known('c')], [1, 1, 0]);
  });

  it("METRICS-I2: all counters set -> every series, with etcd's labels", async () => {
    const meters = new PeerMeters();
    const peer = meters.of(0xbn);
    Object.assign(peer, {
      sentBytes: 1,
      receivedBytes: 2,
      sentFailures: 3,
      receivedFailures: 4,
      disconnected: 5,
      isActive: true,
    });
    peer.roundTripSeconds.observe(0.001);
    for (const [at, snapshots] of [peer.snapshotsSent, peer.snapshotsReceived].entries()) {
      Object.assign(snapshots, { done: 10 + at, failed: 20 + at, inFlight: 30 + at });
      snapshots.seconds.observe(1);
    }
    meters.of(0xdn);
    const found = await page(meters);
    const names = Object.keys(SERVED).filter((name) => /^etcd_network_(?!client_grpc)/.test(name));
    assert.deepEqual([...found.keys()].sort(), names.sort());
    for (const [name, { type, ...family }] of found) {
      assert.deepEqual([type, ...labelNamesOf({ type, ...family })], SERVED[name], name);
    }
    const pair = { Local: 'a', Remote: 'b' };
    const values = [
      ['active_peers', pair],
      ['disconnected_peers_total', pair],
      ['peer_sent_bytes_total', { To: 'b' }],
      ['peer_received_bytes_total', { From: 'b' }],
      ['peer_sent_failures_total', { To: 'b' }],
      ['peer_received_failures_total', { From: 'b' }],
      ['peer_round_trip_time_seconds_count', { To: 'b' }],
      ['snapshot_send_success', { To: 'b' }],
      ['snapshot_send_failures', { To: 'b' }],
      ['snapshot_send_inflights_total', { To: 'b' }],
      ['snapshot_receive_success', { From: 'b' }],
      ['snapshot_receive_failures', { From: 'b' }],
      ['snapshot_receive_inflights_total', { From: 'b' }],
    ] as const;
    assert.deepEqual(
      values.map(([name, labels]) => valueOf(found, `etcd_network_${name}`, labels)),
      [1, 5, 1, 2, 3, 4, 1, 10, 20, 30, 11, 21, 31],
    );
  });

  it('a disconnected peer is still exported, with active_peers 0', async () => {
    const meters = new PeerMeters();
    meters.of(0xbn).disconnected = 1;
    const found = await page(meters);
    const labels = { Local: 'a', Remote: 'b' };
    assert.equal(valueOf(found, 'etcd_network_active_peers', labels), 0);
  });
});
