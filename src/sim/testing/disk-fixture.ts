import type { DiskLatencyProfile } from '../profile.ts';
import { SimDisk } from '../disk/disk.ts';
import type { DiskEvent } from '../disk/events.ts';
import { Simulation } from '../simulation.ts';

const TEST_DISK_LATENCIES: DiskLatencyProfile = {
  read: { minNs: 10, maxNs: 100 },
  sync: { minNs: 1000, maxNs: 9000 },
  write: { minNs: 0, maxNs: 50 },
};

/** A test fixture with one simulated disk that records its events. */
export class DiskFixture {
  readonly sim: Simulation;
  readonly disk: SimDisk;
  readonly events: DiskEvent[] = [];
  /** Called for each disk event. */
  tap: (event: DiskEvent) => void = () => {};

  constructor(seed: string | number) {
    this.sim = new Simulation(String(seed));
    this.disk = new SimDisk(this.sim, this.sim.forkRandom('disk'), TEST_DISK_LATENCIES, (event) => {
      this.events.push(event);
      this.tap(event);
    });
  }

  /** Runs the simulation until `work` is done. */
  runUntilDone<T>(work: () => Promise<T>): Promise<T> {
    return this.sim.runUntilSettled(work());
  }
}
