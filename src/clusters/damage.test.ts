import { mkdirSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { type NodeId, nodeId } from '../contracts/names.ts';
import { ScratchProject } from '../dev/testing/scratch-project.ts';
import { FakeStore } from '../harness/testing/fake-store.ts';
import { SimulatedClock } from '../harness/testing/simulated-clock.ts';
import { withDataCorruption } from './damage.ts';
import { createLocalFileControl } from './local/node-files.ts';

test.each([
  ['rejects', 'n3', false],
  ['rejects rejects', 'n3', false],
  ['repairs', 'n3', false],
  ['tolerates', 'n3', true],
  ['tolerates', 'n1', false],
  ['tolerates rejects', 'n3', true],
])(
  'after n3 %s damage, an exit of %s is explained: %s',
  async (reactions, exiting, isExplained) => {
    using project = new ScratchProject();
    mkdirSync(path.join(project.root, 'n3'));
    project.write('n3/table', 'row '.repeat(500));
    const clock = new SimulatedClock();
    const store = new FakeStore(clock, 3);
    let accepted: string | undefined;
    let isRepairing = false;
    const start = async (node: NodeId): Promise<void> => {
      if ([undefined, project.read('n3/table')].includes(accepted))
        await store.processes.start(node);
      else if (isRepairing) project.write('n3/table', accepted ?? '');
    };
    const files = createLocalFileControl(project.root);
    const cluster = withDataCorruption(
      { ...store.baseCluster(), files, processes: { ...store.processes, start } },
      {
        target: { probe: async () => ({}), dataFiles: ['table'] },
        clock,
        signal: new AbortController().signal,
      },
    );
    const explained: boolean[] = [];
    cluster.onUnexpectedExit(({ explainedBy }) => explained.push(explainedBy !== undefined));
    for (const [i, reaction] of reactions.split(' ').entries()) {
      accepted = reaction === 'tolerates' ? undefined : project.read('n3/table');
      isRepairing = reaction === 'repairs';
      await using _fault = await cluster.damage?.damage([nodeId('n3')], 'bit-flip', {
        seed: `${i}`,
      });
    }
    store.crash(nodeId(exiting));
    expect(explained).toEqual([isExplained]);
  },
);
