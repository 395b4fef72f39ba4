import type { FaultTrigger } from '../../contracts/nemesis.ts';
import { assertNever } from '../../lib/assert.ts';
import type { ClusterStatusPoller } from '../observer.ts';

export const FAULT_TRIGGERS = ['election', 'catch-up', 'membership-change'] as const;

/** Returns a condition that holds once the event is observed, from now on. */
export function watchForTrigger(
  trigger: FaultTrigger,
  observer: ClusterStatusPoller,
): () => boolean {
  switch (trigger) {
    case 'election': {
      const leadership = (): string | undefined => {
        const leader = observer.apparentLeader();
        return leader && `${leader} ${observer.status(leader)?.term}`;
      };
      const before = leadership();
      return () => ![undefined, before].includes(leadership());
    }
    case 'catch-up': {
      // A node that reports no indexes is catching up when it responds again.
      const silent = observer.voters.filter((node) => observer.status(node) === undefined);
      const responds = (node: (typeof silent)[number]): boolean =>
        observer.status(node) !== undefined;
      return () => [...silent, ...observer.laggingVoters()].some(responds);
    }
    case 'membership-change': {
      const before = observer.voters.join();
      return () => {
        const { outgoing = [], learners = [], isCommitted = true } = observer.members ?? {};
        const isChanging = outgoing.length + learners.length > 0 || !isCommitted;
        return isChanging || observer.voters.join() !== before;
      };
    }
    default:
      return assertNever(trigger);
  }
}
