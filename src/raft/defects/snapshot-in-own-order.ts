import type { Defect } from './defect.ts';

/** A snapshot lists the members in the node's configured order, which differs between nodes. */
export const snapshotInOwnOrder: Defect = {
  name: 'snapshot-in-own-order',
  source: 'Raft §7',
  clientSees: 'a snapshot transfer restarts from the beginning after every leader change',
  breaks: 'liveness',
  sought: { compactsOften: true },
  rules: { membersInSnapshot: (configuration) => configuration },
};
