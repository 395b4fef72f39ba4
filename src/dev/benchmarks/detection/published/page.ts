import path from 'node:path';
import { ROOT } from '../../../acceptance/gong.ts';
import { formatMarkdownTable } from '../../../testing/markdown.ts';
import { type BugReport, PUBLISHED_BUGS, type PublishedBug } from './bugs.ts';

export const PAGE_PATH: string = path.join(ROOT, 'docs/systems/published-bugs.md');
export const COMMAND_RUNS = 5;
export const HUNT_RUNS = 3;
export const HUNT_BUDGET = '5m';

/** The measured detection of one bug. */
export interface BugMeasurement {
  /** The duration in seconds of each run of the command that showed the bug. */
  readonly commands: readonly number[];
  /** The number of hunts that found the bug. */
  readonly hunts: number;
  /** Null without a fixed release. */
  readonly passesFixed: boolean | null;
}

export type Measurements = Readonly<Record<string, BugMeasurement>>;

/** Returns the arguments of `gong run`. */
export function buildRunArgs(bug: PublishedBug, target: readonly string[]): readonly string[] {
  return ['run', '--target', ...target, ...bug.flags.split(' ')];
}

export function formatPage(measurements: Measurements): string {
  const rows = PUBLISHED_BUGS.map((bug) => {
    const { commands = [], hunts = 0, passesFixed = null } = measurements[bug.id] ?? {};
    const median = commands.toSorted((a, b) => a - b)[Math.floor(commands.length / 2)];
    return [
      formatLink(bug.report),
      bug.symptom,
      bug.affected.replace('@', ' '),
      `${commands.length} of ${COMMAND_RUNS}${median === undefined ? '' : `, ${median} s`}`,
      bug.whyNoHunt ?? `${hunts} of ${HUNT_RUNS}`,
      passesFixed === null ? '' : `${bug.fixed?.split('@')[1]} ${passesFixed ? 'passes' : 'fails'}`,
    ];
  });
  const blocks = [
    '# Published bugs',
    '`npm run bench:detection -- published` measures and writes this page. The times are medians of the whole command on two shared\n' +
      'cores. A result counts only if its summary shows the reported symptom.',
    '_Command_ counts the runs of the command below that showed the bug, and _Fixed release_ is its result on a release with the fix.\n' +
      `_Hunt_ counts the hunts with \`--budget ${HUNT_BUDGET} --keep-going --no-shrink\` that found the bug.`,
    formatMarkdownTable([
      ['Report', 'Bug', 'Release', 'Command', 'Hunt', 'Fixed release'],
      ...rows,
    ]),
    '## Commands',
    '[Download](download.md) the release first. For MySQL, start [your own server](sql-servers.md).',
    ['```sh', ...PUBLISHED_BUGS.flatMap(formatCommands), '```'].join('\n'),
    'In a clone, `src/dev/benchmarks/detection/published/README.md` lists the published bugs that Gong does not reproduce.',
  ];
  return `${blocks.join('\n\n')}\n`;
}

function formatLink({ name, url }: BugReport): string {
  return `[${name}](${url})`;
}

function formatCommands(bug: PublishedBug): readonly string[] {
  const target = isMysql(bug.affected)
    ? ['mysql', '--endpoints', 'mysql://127.0.0.1:3306']
    : [bug.affected];
  const check = bug.isolation && `, then gong check results/latest --isolation ${bug.isolation}`;
  return [`# ${bug.report.name}${check ?? ''}`, `npx gong ${buildRunArgs(bug, target).join(' ')}`];
}

export function isMysql(release: string): boolean {
  return release.startsWith('mysql@');
}
