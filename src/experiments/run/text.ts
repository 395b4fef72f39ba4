import { lookUpShape } from '../../../nemesis/index.ts';
import { formatTolerance } from '../../results/run-isolation.ts';
import type { RunProgress } from '../../harness/progress.ts';
import { formatDuration, formatTimeSinceStart } from '../../lib/duration.ts';
import { formatRunCommand, formatVictims, withoutDefectFlag } from '../../report/index.ts';
import { describePlantedBug } from '../../results/planted-bug.ts';
import { describeWrites } from '../guards/footprint.ts';
import { listRunWarnings } from './warnings.ts';
import { RUN_OPTIONS } from '../../lib/options/table.ts';
import { plural } from '../../lib/text.ts';
import type { PlannedFault } from '../../contracts/nemesis.ts';
import { describeAuditOmission } from '../../report/text/audit.ts';
import { formatTable } from '../../report/text/table.ts';
import { describeRoundTrips } from '../../plan/flags/round-trips.ts';
import { describeDocumentedAnomalies } from '../../plan/documented-anomalies.ts';
import { readsSettingsAfterStart } from '../../plan/load-system.ts';
import type { RunPlan } from '../../plan/run-plan.ts';
import type { WorkloadPlan } from '../../plan/workloads.ts';
import type { SystemUnderTest } from '../../plan/system.ts';
import type { RunRules } from '../../plan/rules.ts';
import type { FaultPlan } from '../../plan/faults/fault-plan.ts';
import { describeTopology } from '../../plan/topology.ts';

/** A longer fault list is summarized, so that the plan fits on one screen. */
const LISTED_FAULTS_MAX = 20;

/** The background checker normally lags by up to this much, because of buffering and polling. */
const NORMAL_CHECKER_LAG_NS = 3_000_000_000;

/** A real run lists its faults later, when the start of the workload is known. */
export function describePlan(plan: RunPlan, diskForecast?: string): string {
  const { system, faults, workloads } = plan;
  const { dryRun: isDryRun = false, budget } = plan.inputs.flags;
  const isPending = readsSettingsAfterStart(system);
  return [
    `gong run  seed ${plan.seed}`,
    `  cluster   ${describeCluster(system)}`,
    ...describeTopology(system.topology),
    ...describeRoundTrips(system),
    ...(isDryRun ? describeCommands(system) : []),
    ...describeUpgradePath(faults),
    ...workloads.flatMap((one) => [
      describeWorkload(plan, one),
      ...(isPending ? [] : describeCheck(system, one)),
      ...describeConvergenceWait(one),
    ]),
    ...describeWrites(system, !isDryRun),
    ...(budget === RUN_OPTIONS.budget.default ? [] : [describeCheckerLimit(plan.rules)]),
    ...[
      ...listRunWarnings(plan),
      ...workloads.flatMap(({ workload }) => workload.omission ?? []),
    ].map((warning) => `  note      ${warning}`),
    ...(diskForecast === undefined ? [] : [`  disk      ${diskForecast}`]),
    ...(isPending
      ? ["  guarantee depends on the servers' settings, which Gong reads after the start"]
      : []),
    ...(isDryRun || faults.planned.length === 0 ? describeFaults(faults.planned) : []),
    ...(system.storageModel === 'ext4' ? [] : [`  storage   model ${system.storageModel}`]),
    ...(isPending ? [] : [...describeQuietTime(plan), ...describeAuditPlan(plan)]),
    ...workloads.flatMap(({ thresholds }) => thresholds).map(({ text }) => `  threshold ${text}`),
    '',
  ].join('\n');
}

function describeWorkload({ system, durationNs }: RunPlan, one: WorkloadPlan): string {
  return `  workload  ${one.workload.name}, ${describePace(one)}, ${describeReadMode(system)}, ${formatDuration(durationNs)}`;
}

function describePace({
  load: { concurrency, ratePerSecond, polling, settings },
}: WorkloadPlan): string {
  if (polling !== undefined)
    return `${polling.writesPerSecond} writes/s, ${settings?.['readRate']} reads/s on each node, ${concurrency} clients`;
  return ratePerSecond === undefined
    ? `closed loop, ${concurrency} clients`
    : `open loop at ${ratePerSecond}/s, at most ${concurrency} in flight`;
}

/** Completes the plan of a run that has read the settings of its servers after their start. */
export function describeServerSettings(plan: RunPlan): string {
  const { system, workloads } = plan;
  const pairs = Object.entries(system.serverSettings ?? {}).map((pair) => pair.join('='));
  const lines = [
    ...(pairs.length === 0 ? [] : [`  servers   ${pairs.join(', ')}`]),
    ...workloads.flatMap((one) => describeCheck(system, one)),
    ...describeQuietTime(plan),
    ...describeAuditPlan(plan),
  ];
  return lines.map((line) => `${line}\n`).join('');
}

function describeQuietTime({ faultDelayNs }: RunPlan): readonly string[] {
  const delay = `the faults start ${formatDuration(faultDelayNs)} later`;
  return faultDelayNs === 0
    ? []
    : [`  quiet     ${delay}, so that some writes precede every loss window`];
}

function describeCheck({ readMode }: SystemUnderTest, one: WorkloadPlan): readonly string[] {
  const [{ isolation }, promise] = [one, describeDocumentedAnomalies(one, readMode)];
  return [
    ...(isolation === undefined
      ? []
      : [`  isolation checked at ${isolation}${formatTolerance(one)}`]),
    ...(promise === undefined ? [] : [`  guarantee ${promise}`]),
  ];
}

function describeConvergenceWait({ model, limits }: WorkloadPlan): readonly string[] {
  const { convergenceWaitNs: ns } = limits;
  return ns === undefined
    ? []
    : [`  check     ${model}, with final reads after a wait of ${formatDuration(ns)}`];
}

/** In a hunt or a nightly run, `--budget` is the length, so users expect the same of a run. */
function describeCheckerLimit({ budget }: RunRules): string {
  return `  checker   --budget limits the checker to ${formatDuration(budget.timeNs)}; --duration sets the length of the run`;
}

/**
 * Returns a warning banner for a run with a planted bug, or '' for any other run.
 *
 * @param argv - the command line without `gong`
 */
export function formatPlantedBugWarning(
  { system: { defect }, seed }: RunPlan,
  argv: readonly string[],
): string {
  if (defect === undefined) return '';
  const { name, clientSees, source } = defect;
  const sound = withoutDefectFlag({ argv: ['gong', ...argv], seed });
  return [
    '*'.repeat(72),
    `*** ${describePlantedBug(name)} ***`,
    `  clients   ${clientSees}`,
    `  source    ${source}`,
    `  without   ${formatRunCommand(sound)}`,
    '*'.repeat(72),
    '',
  ].join('\n');
}

function describeAuditPlan({ audit }: RunPlan): readonly string[] {
  if (audit === undefined) return [];
  const { isolation, restart, omitted } = audit;
  const steps = [
    ...(isolation ? [`changes the leader by ${isolation.kind}:${isolation.shape}`] : []),
    ...(restart ? [`restarts all nodes by ${restart.kind}:${restart.shape}`] : []),
    ...omitted.map(describeAuditOmission),
  ];
  return [`  audit     ${steps.join('; ')}`];
}

function describeCommands({ clusterKind }: SystemUnderTest): readonly string[] {
  return (clusterKind.listCommands?.() ?? []).flatMap(([purpose, text]) =>
    text.split('\n').map((line, i) => `  ${(i === 0 ? purpose : '').padEnd(9)} ${line}`),
  );
}

function describeUpgradePath({ versions }: FaultPlan): readonly string[] {
  if (versions === undefined) return [];
  const { first, older, newer } = versions;
  return [`  versions  from ${first} to ${first === older ? newer : older}, one node at a time`];
}

function describeReadMode({ readMode, readFrom }: SystemUnderTest): string {
  const from = { any: '', leader: ' from the leader', follower: ' from followers' }[readFrom];
  return `reads ${readMode}${from}`;
}

function describeCluster(system: SystemUnderTest): string {
  const { nodes, spares, target, clusterKind } = system;
  const servers = (target.servers?.list ?? []).map(
    ({ role, target: name, nodes: { length } }) =>
      `${role} (${length === 1 ? name : plural(length, `${name} node`)})`,
  );
  const others = [...(spares === 0 ? [] : [`${spares} spare`]), ...servers];
  const beside = others
    .map((one, i) => `${i === others.length - 1 ? ' and' : ','} ${one}`)
    .join('');
  return clusterKind.describe(`${plural(nodes, `${target.name} node`)}${beside}`, system);
}

/** Formats a line of the log. Its times are on the clock of the run, like those of the faults. */
export function describeProgress(progress: RunProgress): string {
  const { counts, activeFaults, beganNs = 0 } = progress;
  const fault = activeFaults.length === 0 ? '' : `  ${describeFaultsInProgress(progress)}`;
  // Term 0 means that the store reports no terms, so no leader is shown.
  const leader =
    progress.term === 0 ? '' : `  leader ${progress.leader ?? '?'}  term ${progress.term}`;
  const latency =
    progress.okPerSecond > 0
      ? `  p50 ${formatDuration(progress.p50Ns)}  p99 ${formatDuration(progress.p99Ns)}`
      : '';
  // Faults and their recovery may prolong a run.
  const totalNs = Math.max(progress.totalNs, progress.elapsedNs);
  return (
    `${formatSeconds(beganNs + progress.elapsedNs)}/${formatSeconds(beganNs + totalNs)}` +
    `  ${Math.round(progress.okPerSecond)} ok/s${latency}` +
    `  ok ${counts.ok}  fail ${counts.fail}  info ${counts.info}` +
    `${leader}${fault}${describeCheckerLag(progress, beganNs)}\n`
  );
}

export function describeFaultsInProgress({ activeFaults }: RunProgress): string {
  const names = activeFaults.map((one) => `${one.kind}:${one.shape}${formatVictims(one.victims)}`);
  return names.length === 0 ? 'no fault' : `fault ${names.join(' + ')}`;
}

/** Returns a note if the background checker has fallen behind, or else ''. */
export function describeCheckerLag(
  { elapsedNs, judgedNs = elapsedNs }: RunProgress,
  beganNs = 0,
): string {
  return elapsedNs - judgedNs > NORMAL_CHECKER_LAG_NS
    ? `  checked up to ${formatSeconds(beganNs + judgedNs)}`
    : '';
}

export function formatSeconds(ns: number): string {
  return `${Math.round(ns / 1e9)} s`;
}

/** @param startNs - the start of the workload on the clock of the run; undefined in a dry run */
export function describeFaults(
  planned: readonly PlannedFault[],
  startNs?: number,
): readonly string[] {
  if (planned.length === 0) return ['  faults    none'];
  const plan = planned.map((fault) => ({ ...fault, atNs: fault.atNs + (startNs ?? 0) }));
  if (plan.length > LISTED_FAULTS_MAX) return summarizeFaults(plan);
  const origin =
    startNs === undefined
      ? 'times are relative to the start of the workload'
      : `the workload starts at ${formatTimeSinceStart(startNs)}`;
  return [`  faults    ${origin}`, ...plan.map(describePlannedFault)];
}

function describePlannedFault(fault: PlannedFault, position: number): string {
  const at = formatTimeSinceStart(fault.atNs);
  const on = formatVictims(fault.resolved?.victims ?? fault.assigned ?? []);
  const place = fault.point === undefined ? '' : ` ${fault.point.moment} \`${fault.point.site}\``;
  const name = `${fault.kind}:${fault.shape}${on}${place}`;
  if (lookUpShape(fault)?.isBeforeLoad === true)
    return `    ${position + 1}. ${name}, before the workload`;
  const trigger = fault.on === undefined ? '' : `, on the next ${fault.on},`;
  return `    ${position + 1}. ${name} at ${at}${trigger} for ${formatDuration(fault.durationNs)}`;
}

function summarizeFaults(plan: readonly PlannedFault[]): readonly string[] {
  const times = plan.map(({ atNs }) => atNs);
  const first = times.reduce((a, b) => Math.min(a, b));
  const last = times.reduce((a, b) => Math.max(a, b));
  const apart = formatDuration((last - first) / (plan.length - 1));
  const kinds = Map.groupBy(plan, ({ kind }) => kind);
  const rows = [...kinds].map(([kind, { length }]) => [String(length), kind]);
  return [
    `  faults    ${plan.length}, about every ${apart} from ${formatTimeSinceStart(first)} to ${formatTimeSinceStart(last)}`,
    ...formatTable(rows).map((row) => `    ${row}`),
    '    (--dry-run --json lists them all)',
  ];
}
