import type { Cell } from '../../nightly/cells.ts';
import { wordsOf } from '../../nightly/cells.ts';
import type { PastRun } from '../../nightly/night-log.ts';
import { controlRange } from '../../nightly/simulated.ts';
import { DEFECTS } from '../../raft/defects/index.ts';
import { CLIENT_BUGS, INVENTS_VALUES } from '../../targets/client-bugs.ts';
import { workloads } from '../../../workloads/index.ts';

/** A run that must find something: a bug is planted on purpose, and nobody tells the judge. */
export interface Control {
  readonly cell: Cell;
  readonly plantedBug: string;
  readonly words: readonly string[];
}

/** Bugs of the reference node that clients see within seconds. */
const OF_NODES = [...DEFECTS.values()]
  .filter(({ breaks, seenWith }) => breaks === 'safety' && seenWith !== undefined)
  .map(({ name }) => name);

/** Bugs that real runs seldom meet, and that the simulator finds with one of its first seeds. */
const OF_SIMULATOR = [
  'acknowledge-before-fsync',
  'commit-unproved-entries',
  'read-by-earlier-round',
  'vote-for-older-log',
  'leader-counts-unsynced',
  'read-before-own-commit',
  'truncate-on-old-append',
  'vote-twice',
];

/**
 * The planted bug that was not looked for the longest.
 *
 * @param past - of all nights, in order
 * @param seed - draws where a simulated one is looked for
 * @returns undefined when no target can have one
 */
export function chooseControl(
  cells: readonly Cell[],
  past: readonly PastRun[],
  seed: string,
): Control | undefined {
  const last = new Map(
    past.flatMap(({ purpose, plantedBug = '', cell }, i) =>
      purpose === 'control' ? [[`${cell} ${plantedBug}`, i] as const] : [],
    ),
  );
  const [next] = cells
    .flatMap((cell) => bugsFor(cell).map((plantedBug) => ({ cell, plantedBug })))
    .map((control) => ({ control, at: last.get(`${control.cell.id} ${control.plantedBug}`) ?? -1 }))
    .toSorted((a, b) => a.at - b.at);
  if (next === undefined) return undefined;
  const { cell, plantedBug } = next.control;
  return { cell, plantedBug, words: [...wordsFor(cell, seed), '--defect', plantedBug] };
}

/** One combination of each target is enough: the bug is what counts. */
function bugsFor({ options, simulated }: Cell): readonly string[] {
  if (simulated !== undefined) return OF_SIMULATOR;
  if (isOfNodes(options)) return OF_NODES;
  const hasTransactions = workloads.get(String(options['workload']))?.isolationBy !== undefined;
  return [...CLIENT_BUGS.keys()].filter(
    (name) => hasTransactions === (name === INVENTS_VALUES.name),
  );
}

function isOfNodes({ target, cluster = 'local', endpoints }: Cell['options']): boolean {
  return target === 'raft' && cluster === 'local' && endpoints === undefined;
}

/** A bug of nodes brings the flags that show it; one of clients needs no faults. */
function wordsFor({ options, simulated }: Cell, seed: string): readonly string[] {
  if (simulated !== undefined) return ['--seeds', controlRange(seed), '--no-shrink'];
  if (isOfNodes(options)) return [];
  return wordsOf({ ...options, nemesis: 'none' });
}
