import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { kubernetesModel, type ModelScale } from '../../../../bench/workloads/kubernetes-model.ts';

function summary(nodes: number, scale: Partial<ModelScale> = {}) {
  const model = kubernetesModel({ nodes, dataScale: 1, rateScale: 1, ...scale });
  const named = (name: string) => model.resources.find(({ prefix }) => prefix.includes(name));
  return {
    writes: Math.round(model.writesPerSecond),
    gets: model.getsPerSecond,
    apiServers: model.apiServers,
    pods: named('pods')?.count,
    nodeBytes: named('minions')?.valueBytes,
    gigabytes: Math.round(model.liveBytes / 1e8) / 10,
  };
}

describe('kubernetesModel', () => {
  it('returns the reference rates and data sizes for 5,000, 30,000 and 100,000 nodes', () => {
    assert.deepEqual(
      [5000, 30_000, 100_000].map((nodes) => summary(nodes)),
      [
        {
          writes: 1617,
          gets: 180,
          apiServers: 3,
          pods: 150_000,
          nodeBytes: 10_000,
          gigabytes: 2.4,
        },
        {
          writes: 6400,
          gets: 300,
          apiServers: 5,
          pods: 300_000,
          nodeBytes: 20_000,
          gigabytes: 6.2,
        },
        {
          writes: 15_833,
          gets: 600,
          apiServers: 10,
          pods: 900_000,
          nodeBytes: 55_000,
          gigabytes: 21.1,
        },
      ],
    );
  });

  it('interpolates linearly between the reference cluster sizes', () => {
    const { writes, apiServers, pods, nodeBytes } = summary(17_500);
    assert.deepEqual([writes, apiServers, pods, nodeBytes], [4008, 4, 225_000, 15_000]);
    assert.equal(summary(65_000).pods, 600_000);
  });

  it('scales proportionally outside the reference sizes, except for node size and API server count', () => {
    const { writes, apiServers, pods, nodeBytes } = summary(500);
    assert.deepEqual([writes, apiServers, pods, nodeBytes], [162, 3, 15_000, 10_000]);
    const large = summary(200_000);
    assert.deepEqual([large.writes, large.apiServers, large.pods], [31_667, 10, 1_800_000]);
  });

  it('dataScale and rateScale change the data size and the rates independently', () => {
    const full = summary(5000);
    assert.deepEqual(summary(5000, { dataScale: 0.5 }), { ...full, pods: 75_000, gigabytes: 1.2 });
    assert.deepEqual(summary(5000, { rateScale: 0.5 }), { ...full, writes: 808, gets: 90 });
    assert.equal(kubernetesModel({ nodes: 5000, dataScale: 1, rateScale: 0.5 }).progressMs, 2000);
  });

  it('lists 60 watched resources, followed by events', () => {
    const { resources } = kubernetesModel({ nodes: 5000, dataScale: 1, rateScale: 1 });
    assert.deepEqual([resources.length, resources.findIndex(({ isEvents }) => isEvents)], [61, 60]);
  });
});
