/** The faults of the soak. All hit the first member, so that the others show the memory of a long life. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { HangingDevice, hangingDeviceSkipReason } from '../support/hanging-device.ts';
import type { ClusterOptions } from '../support/live-cluster.ts';
import type { MemberProcess } from '../support/processes.ts';
import { networkSkipReason, SwitchedNetwork } from '../support/switched-network.ts';

export const FAULTS = ['kill', 'cut from both peers', 'hung device', 'cut from one peer'] as const;
const FAULT_MS = 20_000;

export class SoakFaults {
  readonly #device = new HangingDevice();
  readonly #network = new SwitchedNetwork(3);

  static async prepare(): Promise<SoakFaults> {
    for (const missing of [hangingDeviceSkipReason(), networkSkipReason()])
      assert.ok(missing === false, `the soak ${missing}`);
    const faults = new SoakFaults();
    await faults.#device.mount();
    return faults;
  }

  get clusterOptions(): ClusterOptions {
    return { folders: [this.#device.folder], places: this.#network.places };
  }

  /** Resolves when the fault is over, and `victim` serves again. */
  async run(fault: (typeof FAULTS)[number], victim: MemberProcess): Promise<void> {
    if (fault === 'kill') await victim.kill();
    else if (fault === 'hung device') this.#device.hang();
    else this.#network.split([0], fault === 'cut from one peer' ? [1] : [1, 2]);
    await sleep(FAULT_MS);
    this.repair();
    await (fault === 'kill' ? victim.restart() : victim.untilServing());
  }

  repair(): void {
    this.#device.resume();
    this.#network.heal();
  }

  /** To be called when the members have exited. */
  dispose(): void {
    this.#network.dispose();
    this.#device.dispose();
  }
}
