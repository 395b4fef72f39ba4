import type { Cluster } from '../src/contracts/cluster.ts';
import type { Evidence, InjectedFault } from '../src/contracts/evidence.ts';
import type { RestartKind, SeenFault } from '../src/contracts/machine.ts';
import type { NodeId } from '../src/contracts/names.ts';
import type { Nemesis, NemesisShape, ResolvedFault } from '../src/contracts/nemesis.ts';
import { defined } from '../src/lib/assert.ts';
import { formatDuration } from '../src/lib/duration.ts';
import type { Random } from '../src/lib/prng.ts';
import { lookAt, ofEveryVictim } from './evidence.ts';
import { type FaultValue, nodesIn, requireKnown } from './fault-value.ts';

/** What is missing to say that a node was restarted and serves again. */
function missingRestart(fault: InjectedFault, node: string): string | undefined {
  const look = lookAt(fault, 'restart', node);
  if (look === undefined) {
    return `${node} to be restarted, but its turn never came: no node is ended before all others serve`;
  }
  const { pidBefore, pidAfter, servesNs } = look;
  if (pidBefore === null || pidAfter === null || pidBefore === pidAfter) {
    return `${node} to have a new process, but it had pid ${pidBefore}, then ${pidAfter}`;
  }
  return servesNs === null
    ? `${node} to serve again after its restart, but it did not in time`
    : undefined;
}

/** Every victim was restarted while all others served, and the cluster served meanwhile. */
const restartedInTurn: Evidence = {
  name: 'restarted-in-turn',
  service: 'slow',
  missing(fault) {
    const missing = ofEveryVictim(fault, (node) => missingRestart(fault, node));
    if (missing !== undefined) return missing;
    const { ok, fail, info } = fault.victimOperations;
    if (ok > 0) return undefined;
    return (
      `the cluster to serve while its nodes were restarted, but of ${fail + info} operations none ` +
      'succeeded: see the logs of the nodes'
    );
  },
  seen: (fault) =>
    fault.victims.flatMap((node) => {
      const restart = fault.seen?.find((look) => look.type === 'restart' && look.node === node);
      if (restart?.type !== 'restart') return [];
      const { endedNs, servesNs } = restart;
      const took =
        servesNs === null ? 'not in time' : `after ${formatDuration(servesNs - endedNs)}`;
      return [`${node} served again ${took}`];
    }),
};

/** Every victim serves again with another version, by its own word where it tells one. */
const versionChanged: Evidence = {
  name: 'version-changed',
  service: 'slow',
  missing: (fault) =>
    ofEveryVictim(fault, (node) => missingRestart(fault, node) ?? missingChange(fault, node)),
  seen: (fault) => [
    ...fault.victims.flatMap((node) => {
      const version = lookAt(fault, 'restart', node)?.version;
      if (version === undefined) return [];
      const { before, after, reportedBefore, reportedAfter } = version;
      return [`${node} went from ${reportedBefore ?? before} to ${reportedAfter ?? after}`];
    }),
    ...(restartedInTurn.seen?.(fault) ?? []),
  ],
};

function missingChange(fault: InjectedFault, node: string): string | undefined {
  const version = lookAt(fault, 'restart', node)?.version;
  if (version === undefined || version.before === version.after) {
    return `${node} to change its version, but it was started with the one that it had`;
  }
  const { after, reportedBefore, reportedAfter } = version;
  return reportedAfter !== null && reportedAfter === reportedBefore
    ? `${node} to run ${after}, but it still says that it is ${reportedAfter}`
    : undefined;
}

const KINDS: readonly RestartKind[] = ['stop', 'kill', 'upgrade', 'downgrade'];

/**
 * Restarts every node, one after the other in a random order, as for an upgrade: the next one only when all
 * are back in service. The cluster serves throughout; one that cannot do without a node is caught here.
 */
export const rolling: Nemesis = {
  kind: 'rolling',
  requires: 'restarts',
  about: 'restarts every node in turn, the next one when all serve again',
  band: { label: 'rolling restart', light: '#854d0e', dark: '#fcd34d' },
  shapes: [
    shapeOf('stop', 'each is asked to end (SIGTERM)'),
    shapeOf('kill', 'each is killed (SIGKILL)'),
    versionShape('upgrade', 'each comes back with a newer version (--from, --to)'),
    versionShape('downgrade', 'each comes back with an older version (--from, --to)'),
  ],
  inject,
  healAll: async (cluster) => cluster.restarts?.healAll(),
  check: ({ value }) => void orderIn(value),
  named: ({ value }) => orderIn(value),
};

function shapeOf(shape: 'stop' | 'kill', about: string): NemesisShape {
  const valueOf = (victims: readonly NodeId[], random: Random): FaultValue => ({
    order: random.shuffle(victims),
  });
  return {
    shape,
    about,
    hitsLeader: false,
    // Of two nodes neither can do without the other.
    nodesMin: 3,
    evidence: [restartedInTurn],
    resolve: ({ voters }, random) => ({
      victims: voters,
      leader: undefined,
      value: valueOf(voters, random),
    }),
    valueOn: (victims, _nodes, random) => valueOf(victims, random),
  };
}

/** One step of a change of version. The plan says which nodes it takes. */
function versionShape(shape: 'upgrade' | 'downgrade', about: string): NemesisShape {
  return {
    shape,
    about,
    hitsLeader: false,
    isOnlyByName: true,
    nodesMin: 1,
    evidence: [versionChanged],
    resolve: ({ voters }, _random, order = voters) => ({
      victims: voters.filter((node) => order.includes(node)),
      leader: undefined,
      value: { order },
    }),
    valueOn: (order) => ({ order }),
  };
}

async function inject(cluster: Cluster, fault: ResolvedFault, shape: string): Promise<SeenFault> {
  const restarts = defined(cluster.restarts, 'a plan with rolling needs control of restarts');
  const order = requireKnown(cluster, rolling.kind, orderIn(fault.value));
  return restarts.inTurn(order, KINDS.find((kind) => kind === shape) ?? 'stop');
}

function orderIn(value: FaultValue): readonly NodeId[] {
  return nodesIn(rolling.kind, value, 'order');
}
