// The protocol of a thread that runs one seed and returns its full trace.
import { nodeId } from '../../../raft/core/types.ts';
import { TraceWriter } from '../../trace/trace.ts';
import { WorkerRequestServer } from '../../../lib/threads/host.ts';
import type { ThreadProtocol } from '../../../lib/threads/thread.ts';
import { runSeed } from '../run-seed.ts';
import { scenarioNodeNames } from '../scenario.ts';
import type { ScenarioConstraints } from '../swarm/parameters.ts';
import { drawScenario } from '../swarm/swarm.ts';

export interface TraceWorkerProtocol extends ThreadProtocol {
  readonly question: { readonly seed: string; readonly constraints: ScenarioConstraints };
  readonly answer: string;
}

new WorkerRequestServer<TraceWorkerProtocol>().serve(async ({ seed, constraints }) => {
  const lines: string[] = [];
  const nodes = scenarioNodeNames(drawScenario(seed, constraints)).map(nodeId);
  const traces: TraceWriter[] = [];
  const { violation } = await runSeed(seed, constraints, {
    observe: (sim) => {
      const sink = (line: string): void => void lines.push(line);
      traces.push(new TraceWriter({ nodes, level: 'full', now: () => sim.now(), sink }));
      return traces;
    },
  });
  for (const trace of traces) trace.writeFinalLine(violation);
  return lines.map((line) => `${line}\n`).join('');
});
