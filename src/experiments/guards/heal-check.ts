import { extendCluster } from '../../clusters/extend-cluster.ts';
import type { Clock } from '../../contracts/clock.ts';
import type { Cluster } from '../../contracts/cluster.ts';
import type { Target } from '../../contracts/target.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { errorMessage } from '../../lib/text.ts';
import { UserError } from '../../lib/user-error.ts';

const RECOVERY_NS_MAX = 30 * SECOND;
/** After Ctrl-C, the user wants a quick exit. */
const INTERRUPTED_RECOVERY_NS_MAX = 10 * SECOND;
const PROBE_TIMEOUT_NS = 2 * SECOND;
const PROBE_INTERVAL_NS = 100 * MILLISECOND;

export interface HealCheckOptions {
  readonly target: Pick<Target, 'probe' | 'startNsMax'>;
  readonly clock: Clock;
  /** Aborted by Ctrl-C. */
  readonly signal: AbortSignal;
  /** A crash has its own report, and no heal may have restarted the node. */
  readonly hasCrashed: (node: string) => boolean;
}

/**
 * Finds out in which state a run leaves a cluster that Gong has not started. The user must learn that
 * even if the run has stopped early or has failed, so the errors are collected and not thrown.
 */
export class HealCheck {
  readonly #options: HealCheckOptions;
  readonly #releaseErrors: unknown[] = [];
  #silentNodes: readonly string[] = [];

  constructor(options: HealCheckOptions) {
    this.#options = options;
  }

  /** Returns the cluster with a disposal that records its error. */
  watchRelease(cluster: Cluster): Cluster {
    return extendCluster(cluster, {
      [Symbol.asyncDispose]: async () => {
        try {
          await cluster[Symbol.asyncDispose]();
        } catch (error) {
          this.#releaseErrors.push(error);
        }
      },
    });
  }

  /** Waits until each node has responded to a probe after the last heal, or for the time limit. */
  async probeNodes(cluster: Pick<Cluster, 'nodes' | 'url'>): Promise<void> {
    const { target, clock, signal, hasCrashed } = this.#options;
    const beganNs = clock.now();
    const limitNs = (): number =>
      signal.aborted
        ? INTERRUPTED_RECOVERY_NS_MAX
        : Math.max(RECOVERY_NS_MAX, target.startNsMax ?? 0);
    const silent = cluster.nodes.map(async (node) => {
      while (!hasCrashed(node)) {
        const status = await target.probe(cluster.url(node), PROBE_TIMEOUT_NS).catch(() => {});
        if (status !== undefined && !('failure' in status)) break;
        if (clock.now() - beganNs >= limitNs()) return node;
        await clock.sleep(PROBE_INTERVAL_NS);
      }
      return [];
    });
    this.#silentNodes = (await Promise.all(silent)).flat();
  }

  /**
   * @param unsettled - the nodes that missed final reads, if the cluster did not settle before them
   * @param known - the errors of the run, which the release may have repeated
   */
  listErrors(unsettled: readonly string[] | undefined, known: readonly unknown[]): unknown[] {
    const messages = new Set(known.map(errorMessage));
    const added = this.#releaseErrors.filter((one) => !messages.has(errorMessage(one)));
    const silent = this.#silentNodes.length > 0 ? this.#silentNodes : unsettled;
    return [...(silent ? [nodesUnreachableError(silent)] : []), ...added];
  }
}

/** Returns the error for `--endpoints` nodes that stopped responding and did not recover. */
function nodesUnreachableError(silentNodes: readonly string[]): UserError {
  const who = silentNodes.length === 0 ? 'the cluster' : silentNodes.join(', ');
  return new UserError({
    kind: 'infrastructure',
    code: 'GONG-E155',
    what: `${who} no longer responded at the end of the run`,
    why: 'Gong does not manage these nodes, and it healed every fault that it injected',
    fix: 'check why the nodes went down; the history recorded until then was still checked',
  });
}
