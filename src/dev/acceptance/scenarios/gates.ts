import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import {
  type ProcessResult,
  gong,
  startProcess,
  createTempDirectory,
  LOW_RATE_FLAGS,
} from '../gong.ts';
import { Inconclusive, requireExit, requireNoErrors } from '../inconclusive.ts';
import { assertNoProcessLeft } from '../processes.ts';
import { must, type Scenario } from '../scenario.ts';
import { errorMessage } from '../../../lib/text.ts';

const PLANTED_NEMESIS_PATH = fileURLToPath(new URL('../planted-nemesis.ts', import.meta.url));
const BASE_RUN_COMMAND = 'run --duration 8s --json';

interface GateCase {
  /** Matches the only gate that may fail. A gate may exist once for each function. */
  readonly gate: RegExp;
  readonly args: string;
  /** The defect that is planted in the nemesis, if any. */
  readonly nemesisDefect?: string;
  /** An explicit fault schedule, if any. */
  readonly faults?: readonly object[];
  /** Whether the short form runs the case. The tests of the harness cover all gates. */
  readonly isShort?: boolean;
}

const PAUSE_ONE_NODE_FAULT = {
  kind: 'pause',
  shape: 'one',
  at: '1500ms',
  duration: '4s',
  nodes: ['n1'],
};
/** A program that exits with 0. */
const NO_OP_SCRIPT_PATH = '/bin/true';

/** The in-process store, whose read mode selects its defect. */
const PLANTED_TARGET_FLAG =
  `--target ${fileURLToPath(new URL('../planted-target.ts', import.meta.url))} ` +
  '--endpoints http://a:1,http://b:1,http://c:1 --duration 6s --read-mode';
const RAFT_CLUSTER_FLAGS = '--nodes 3';
/**
 * The election timeout is long, so that only a fault causes an election, even on a busy machine.
 */
const SLOW_ELECTION_FLAGS = `${RAFT_CLUSTER_FLAGS} --set raft.electionTimeout=3000..4000ms`;
/**
 * Elections are short, so that a pause of a few seconds is long enough for the gates to require
 * operations.
 */
const FAST_ELECTION_FLAGS = `${RAFT_CLUSTER_FLAGS} --set raft.electionTimeout=300..500ms --set raft.heartbeatInterval=50ms`;

/**
 * A way to make each gate fail. Only `reads-of-others` is left to a test of the harness: a store
 * that hides other clients' writes gets a violation, which takes precedence over a gate.
 */
const GATE_CASES: readonly GateCase[] = [
  { gate: /^enough-cas$/, args: `${PLANTED_TARGET_FLAG} no-cas`, isShort: true },
  { gate: /^applied-cas$/, args: `${PLANTED_TARGET_FLAG} refuses-cas` },
  {
    // Each key has one operation, so no two operations overlap, whatever the machine's delays.
    gate: /^overlap$/,
    args: `${PLANTED_TARGET_FLAG} sound --rate 50/s --workload rw-register --key-ops 1 --values 5`,
  },
  {
    gate: /^fault-1-injected$/,
    nemesisDefect: 'finds-nobody',
    args: `${RAFT_CLUSTER_FLAGS} --nemesis kill:leader --duration 7s --nemesis-interval 4s`,
  },
  {
    gate: /^fault-1-election$/,
    nemesisDefect: 'hits-a-follower',
    args: `${SLOW_ELECTION_FLAGS} ${LOW_RATE_FLAGS.join(' ')} --nemesis partition:leader --duration 7s --nemesis-interval 4s`,
    isShort: true,
  },
  {
    gate: /^fault-1-cut-off-side$/,
    nemesisDefect: 'does-nothing',
    args: `${RAFT_CLUSTER_FLAGS} ${LOW_RATE_FLAGS.join(' ')} --nemesis partition:one`,
    isShort: true,
  },
  ...(
    [
      ['new-process', 'kill:one'],
      ['links-cut', 'partition:one-way'],
      ['stopped', 'pause:one'],
      ['slowed', 'slow:one'],
      ['connections-reset', 'reset:one'],
      ['responses-lost', 'reset:response'],
      ['connections-broken', 'reset:mixed'],
      ['connections-disturbed', 'noise:one'],
      ['hook-output', `exec:${NO_OP_SCRIPT_PATH}`],
    ] as const
  ).map(([evidence, word]) => ({
    gate: new RegExp(`^fault-1-${evidence}$`),
    nemesisDefect: 'does-nothing',
    args: `${RAFT_CLUSTER_FLAGS} --nemesis ${word}`,
  })),
  {
    gate: /^fault-2-both-sides$/,
    args: `${RAFT_CLUSTER_FLAGS} --rate 20/s --concurrency 3`,
    // The partition is too short for any operation. The earlier pause makes operations overlap.
    faults: [
      { ...PAUSE_ONE_NODE_FAULT, duration: '1500ms' },
      { kind: 'partition', shape: 'one', at: '5s', duration: '2ms', nodes: ['n2'] },
    ],
  },
  {
    gate: /^final-reads$/,
    nemesisDefect: 'heals-nothing',
    args: `${RAFT_CLUSTER_FLAGS} --nemesis pause:one`,
  },
  {
    gate: /^enough-(read|write|cas)-fault$/,
    nemesisDefect: 'stops-everybody',
    // Operations in flight when the nodes stop or resume may succeed, but far fewer than the gate
    // requires.
    args: `${FAST_ELECTION_FLAGS} --concurrency 4 --duration 20s`,
    faults: [{ ...PAUSE_ONE_NODE_FAULT, duration: '8s' }],
  },
  {
    gate: /^enough-(read|write|cas)-recovery$/,
    nemesisDefect: 'stops-everybody-afterwards',
    args: `${FAST_ELECTION_FLAGS} --duration 12s`,
    faults: [PAUSE_ONE_NODE_FAULT],
  },
  {
    gate: /^enough-(read|write|cas)-steady$/,
    nemesisDefect: 'stops-everybody-later',
    args: `${FAST_ELECTION_FLAGS} --duration 14s`,
    faults: [{ ...PAUSE_ONE_NODE_FAULT, at: '10ms' }],
  },
];

export const gates: Scenario = {
  name: 'gates',
  promise: 'for every gate, a run that fails only that gate exits 5 and prints a remedy',
  isQuiet: true,
  async run({ isShort, id, log }) {
    await using directory = await createTempDirectory();
    const results = ['--results-dir', path.join(directory.path, 'results')];
    // Other short forms have runs without faults.
    if (!isShort) {
      const args = `${BASE_RUN_COMMAND} ${RAFT_CLUSTER_FLAGS}`.split(' ');
      const { stdout } = await gong([...args, ...results], { id, exit: 0 });
      must(JSON.parse(stdout).faults.length === 0, 'a run without --nemesis has faults');
      log('without faults: exit 0, no election required');
    }

    const broken: unknown[] = [];
    for (const one of GATE_CASES) {
      if (isShort && one.isShort !== true) continue;
      const args = [
        ...BASE_RUN_COMMAND.split(' '),
        ...one.args.split(' ').filter(Boolean),
        ...results,
      ];
      if (one.faults !== undefined) {
        const file = path.join(directory.path, 'schedule.json');
        await writeFile(file, JSON.stringify({ schema: 1, faults: one.faults }));
        args.push('--schedule', file);
      }
      const ended =
        one.nemesisDefect === undefined
          ? await gong(args, { id })
          : await startProcess([PLANTED_NEMESIS_PATH, one.nemesisDefect, ...args], { id }).ended;
      await assertNoProcessLeft(id);
      try {
        log(checkOnlyGateFails(one, ended, isShort));
      } catch (error) {
        // The remaining cases still run, because repeating the scenario takes minutes.
        broken.push(error);
        log(`FAILED: ${errorMessage(error).split('\n')[0]}`);
      }
    }
    requireNoErrors(broken);
  },
};

/** Checks that only the expected gate failed, and returns its message. */
function checkOnlyGateFails(
  { gate, args, nemesisDefect = 'no defect' }: GateCase,
  ended: ProcessResult,
  isShort: boolean,
): string {
  const about = `${gate.source} with ${args} (${nemesisDefect})`;
  requireExit(ended.code, 5, `${about} ended with ${ended.code}\n${ended.stdout}\n${ended.stderr}`);
  const { gateFailures } = JSON.parse(ended.stdout);
  const names: string[] = gateFailures.map((failure: { gate: string }) => failure.gate);
  const others = names.filter((name) => !gate.test(name));
  const text = `${about}: ${JSON.stringify(gateFailures)}`;
  must(names.length > others.length, text);
  // Load can make further gates fail, and the short form shares the machine.
  if (!isShort && others.length > 0) throw new Inconclusive(text);
  const message = gateFailures[names.findIndex((name) => gate.test(name))].sentence;
  must(/\bexpected .+: .+/.test(message), `${about} prints no remedy: ${message}`);
  return `${names.join(', ')}: ${message}`;
}
