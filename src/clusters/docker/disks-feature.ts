import { KeptDisks } from './disk-control.ts';
import { filesOn } from './disk-files.ts';
import { DiskKeeper } from './disk-keeper.ts';
import type { PodFeature } from './pod-feature.ts';

/** Gives each node its own disk, into which faults can be injected. */
export const DISKS_FEATURE: PodFeature = {
  capabilities: ['disks', 'damage'],
  async open(site) {
    const keeper = await DiskKeeper.open(site);
    return {
      controls: async (pods) => ({ disks: new KeptDisks(keeper, pods), files: filesOn(keeper) }),
      // The devices disappear with the manager's container, which is removed by its run labels.
      [Symbol.asyncDispose]: async () => {},
    };
  },
};
