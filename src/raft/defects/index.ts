import type { Defect } from './defect.ts';
import { LIVENESS_DEFECTS } from './liveness.ts';
import { MEMBERSHIP_DEFECTS } from './membership.ts';
import { READ_DEFECTS } from './reads.ts';
import { REPLICATION_DEFECTS } from './replication.ts';
import { STATE_MACHINE_DEFECTS } from './state-machine.ts';
import { STORAGE_DEFECTS } from './storage.ts';

export type { Defect } from './defect.ts';

/** All planted defects by name. They show that the suite detects the bugs it is built to find. */
export const DEFECTS: ReadonlyMap<string, Defect> = new Map(
  [
    ...REPLICATION_DEFECTS,
    ...READ_DEFECTS,
    ...MEMBERSHIP_DEFECTS,
    ...STATE_MACHINE_DEFECTS,
    ...STORAGE_DEFECTS,
    ...LIVENESS_DEFECTS,
  ].map((defect) => [defect.name, defect]),
);
