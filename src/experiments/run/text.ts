import type { RunProgress } from '../../harness/progress.ts';
import { formatDuration } from '../../lib/duration.ts';
import { commandOf, onVictims, withoutDefect } from '../../report/index.ts';
import { describePlantedBug } from '../../results/planted-bug.ts';
import { describeFaults } from './plan-text.ts';
import type { RunConfig } from './options.ts';
import { remarksOfRun } from './warnings.ts';
import { describePromise } from './system.ts';

/** The judge is that late by itself, for what waits in buffers and between its looks. */
const BACKLOG_NS = 3_000_000_000;

/** What will happen, before it does. */
export function describePlan(config: RunConfig): string {
  const { load, plan, thresholds } = config;
  const promise = describePromise(config);
  const pace =
    load.ratePerSecond === undefined
      ? `closed loop, ${load.concurrency} clients`
      : `open loop at ${load.ratePerSecond}/s, at most ${load.concurrency} in flight`;
  return [
    `gong run  seed ${config.seed}`,
    `  cluster   ${describeCluster(config)}`,
    ...describeVersions(config),
    `  workload  ${config.workload.name}, ${pace}, ${describeReads(config)}, ${formatDuration(config.durationNs)}`,
    ...(config.isolation === undefined ? [] : [`  isolation judged at ${config.isolation}`]),
    ...remarksOfRun(config).map((remark) => `  note      ${remark}`),
    ...(promise === undefined ? [] : [`  promise   ${promise}`]),
    ...describeFaults(plan),
    ...thresholds.map(({ text }) => `  threshold ${text}`),
    '',
  ].join('\n');
}

/**
 * A run of a store that is broken on purpose must not pass for one of the store. Empty for any other.
 *
 * @param argv - without `gong`
 */
export function describeDefect({ defect, seed }: RunConfig, argv: readonly string[]): string {
  if (defect === undefined) return '';
  const { name, clientSees, source } = defect;
  const sound = withoutDefect({ argv: ['gong', ...argv], seed });
  return [
    '*'.repeat(72),
    `*** ${describePlantedBug(name)} ***`,
    `  clients   ${clientSees}`,
    `  source    ${source}`,
    `  without   ${commandOf(sound)}`,
    '*'.repeat(72),
    '',
  ].join('\n');
}

function describeVersions({ versions }: RunConfig): readonly string[] {
  if (versions === undefined) return [];
  const { first, older, newer } = versions;
  return [`  versions  from ${first} to ${first === older ? newer : older}, node by node`];
}

function describeReads({ readMode, readFrom }: RunConfig): string {
  const from = { any: '', leader: ' from the leader', follower: ' from followers' }[readFrom];
  return `reads ${readMode}${from}`;
}

function describeCluster(config: RunConfig): string {
  const { endpoints, nodes, spares, target, isInContainers } = config;
  const beside = spares === 0 ? '' : ` and ${spares} spare`;
  const count = `${nodes} ${target.name} node${nodes === 1 ? '' : 's'}${beside}`;
  if (endpoints !== undefined) return `${count}, running already: ${endpoints.join(', ')}`;
  return isInContainers
    ? `${count}, each in a container of its own`
    : `${count} on this machine, links through proxies`;
}

/** One line of progress. */
export function describeProgress(progress: RunProgress): string {
  const { counts, activeFault } = progress;
  const fault =
    activeFault === undefined
      ? ''
      : `  fault ${activeFault.kind}:${activeFault.shape}${onVictims(activeFault.victims)}`;
  // A store that has no terms has no leader to tell of.
  const leader =
    progress.term === 0 ? '' : `  leader ${progress.leader ?? '?'}  term ${progress.term}`;
  return (
    `${seconds(progress.elapsedNs)}/${seconds(progress.totalNs)}` +
    `  ${Math.round(progress.okPerSecond)} ok/s` +
    `  p50 ${formatDuration(progress.p50Ns)}  p99 ${formatDuration(progress.p99Ns)}` +
    `  ok ${counts.ok}  fail ${counts.fail}  info ${counts.info}` +
    `${leader}${fault}${describeBacklog(progress)}\n`
  );
}

/** Judging in the background keeps up, or it is told. */
export function describeBacklog({ elapsedNs, judgedNs = elapsedNs }: RunProgress): string {
  return elapsedNs - judgedNs > BACKLOG_NS ? `  judged up to ${seconds(judgedNs)}` : '';
}

function seconds(ns: number): string {
  return `${Math.round(ns / 1e9)} s`;
}
