import type { Defect } from './defect.ts';

/** A node makes reads wait for a snapshot transfer to finish. */
export const readsAwaitSnapshot: Defect = {
  name: 'reads-await-snapshot',
  source: 'thesis §6.4; RATIS-2511, ratis#1444',
  clientSees: 'reads time out on a node that is receiving a snapshot',
  breaks: 'liveness',
  sought: { compactsOften: true, isFar: true },
  rules: { mayAwaitState: () => true },
};
