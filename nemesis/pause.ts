import type { Cluster } from '../src/contracts/cluster.ts';
import type { Evidence } from '../src/contracts/evidence.ts';
import type { Nemesis, ResolvedFault } from '../src/contracts/nemesis.ts';
import { allEnded } from '../src/lib/all-ended.ts';
import { defined } from '../src/lib/assert.ts';
import { haveNoClients, notFelt } from './evidence.ts';
import { victimsIn } from './fault-value.ts';
import { nodeShapes } from './node-shapes.ts';

/** A stopped node answers nothing, and somebody must have waited for it. */
const stopped: Evidence = {
  name: 'stopped',
  service: 'gone',
  missing(fault) {
    const { fail, info, delayed = 0, answered = 0 } = fault.victimOperations;
    if (answered > 0) {
      return (
        `no operation sent there to be answered before the heal, but ${answered} were: the processes ` +
        'that were stopped are not those that answer, see pid in cluster.jsonl'
      );
    }
    return fail + info + delayed > 0 || haveNoClients(fault)
      ? undefined
      : notFelt('fail, time out or wait until it went on', fault);
  },
};

/**
 * Stops nodes' processes (SIGSTOP), all at once, and heals by letting them go on. They lose nothing but
 * time: whatever they believed before, a lease or an office, they believe afterwards until they look.
 */
export const pause: Nemesis = {
  kind: 'pause',
  requires: 'processes',
  about: 'stops processes (SIGSTOP), and lets them go on',
  band: { label: 'pause', light: '#7e22ce', dark: '#c084fc' },
  shapes: nodeShapes({
    evidence: [stopped],
    deposesLeader: true,
    nodesMin: 1,
    valueOf: (victims) => ({ nodes: victims }),
  }),
  inject,
  async healAll(cluster) {
    const { processes } = cluster;
    if (processes !== undefined) {
      await allEnded(cluster.nodes.map((node) => processes.resume(node)));
    }
  },
};

async function inject(cluster: Cluster, fault: ResolvedFault): Promise<AsyncDisposable> {
  const processes = defined(cluster.processes, 'a plan with pause needs control of processes');
  const victims = victimsIn(cluster, pause.kind, fault);
  // Whatever was stopped before something threw goes on.
  await using paused = new AsyncDisposableStack();
  paused.defer(async () => {
    await allEnded(victims.map((victim) => processes.resume(victim)));
  });
  await allEnded(victims.map((victim) => processes.pause(victim)));
  return paused.move();
}
