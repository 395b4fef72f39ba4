import type { InjectedFault } from '../../contracts/evidence.ts';
import { formatDuration, formatTimeSinceStart } from '../../lib/duration.ts';
import type { DiagnosedOperation, Diagnosis, FindingDiagnosis } from '../../results/diagnosis.ts';
import type { RunResults } from '../record.ts';
import { formatAnomalyCount } from './anomalies.ts';
import { nameCoveredViolations } from './excuses.ts';
import { formatVictims } from './faults.ts';
import { labelLines, limitLines, type SummaryLine, withPriority } from './fit-lines.ts';
import { formatTable } from './table.ts';

export const SHOWN_OPERATIONS_MAX = 5;
const SHOWN_FAULTS_MAX = 2;

/** Formats a diagnosis as one sentence, such as `Write applied twice: read of k1 …`. */
export function describeDiagnosis({ title, summary }: FindingDiagnosis): string {
  return `${title}: ${summary}`;
}

/** Formats a diagnosis and, if it has them, its last fault and its typical cause. */
export function describeDiagnosisWithCause(diagnosis: FindingDiagnosis): readonly string[] {
  const { typicalCause, lastFault } = diagnosis;
  return [
    describeDiagnosis(diagnosis),
    ...(lastFault ? [`last fault: ${lastFault}`] : []),
    ...(typicalCause ? [`usual cause: ${typicalCause}`] : []),
  ];
}

/**
 * Formats the diagnoses for the CI report of one key: those whose example has this key, or else the
 * first one of the run. The report of an isolation anomaly already names that anomaly.
 */
export function listDiagnosisLines({ outcome }: RunResults, key: string | null): readonly string[] {
  const all = (outcome?.diagnoses ?? []).filter(({ name }) => name !== 'isolation-anomaly');
  const own = all.filter((one) => one.key === key);
  const label = own.length > 0 ? 'diagnosis' : 'first diagnosis of the run';
  return (own.length > 0 ? own : all.slice(0, 1)).flatMap((one) =>
    describeDiagnosisWithCause(one).with(0, `${label}: ${describeDiagnosis(one)}`),
  );
}

/** Formats the counts as `14 × stale-read, 6 × stale-or-lost`. */
export function formatDiagnosisCounts(
  { counts, isExcused }: Diagnosis,
  run: Pick<RunResults, 'outcome'>,
): string {
  const covered = isExcused ? [nameCoveredViolations(run, counts)] : [];
  return [...counts.map(formatAnomalyCount), ...covered].join(', ');
}

/** Returns the facts that the summary of the diagnosis does not contain. */
export function listFurtherFacts({ furtherFacts, facts, summary }: Diagnosis): readonly string[] {
  return furtherFacts ?? facts.filter((fact) => !summary.includes(fact));
}

interface DescribedFault {
  readonly number: number;
  readonly text: string;
}

/** Describes the faults that were active between the operations of a diagnosis, and an earlier last fault. */
export function describeDiagnosisFaults(
  diagnosis: Diagnosis,
  run: Pick<RunResults, 'faults'>,
): readonly DescribedFault[] {
  const active = run.faults
    .filter((one) => one.outcome === 'injected')
    .filter(({ fault }) => diagnosis.faults.includes(fault))
    .map(describeInjectedFault);
  const last = describeLastFault(diagnosis, run);
  return last === undefined || active.some(({ number }) => number === last.number)
    ? active
    : [last, ...active];
}

/** Describes the fault that had most recently affected a node when it completed an operation of the diagnosis. */
export function describeLastFault(
  { operations }: Pick<Diagnosis, 'operations'>,
  { faults }: Pick<RunResults, 'faults'>,
): DescribedFault | undefined {
  const injected = faults.filter((one) => one.outcome === 'injected');
  const candidates = operations.flatMap(({ node, line, returnTime }) =>
    returnTime === null
      ? []
      : injected
          .filter((fault) => hasAffected(fault, node, returnTime))
          .map((fault) => ({ fault, node, line, agoNs: returnTime - fault.healedNs })),
  );
  const [last] = candidates.toSorted((a, b) => a.agoNs - b.agoNs);
  if (last === undefined) return undefined;
  const { number, text } = describeInjectedFault(last.fault);
  const when = last.agoNs > 0 ? `healed ${formatDuration(last.agoNs)} before` : 'active when';
  return {
    number,
    text: `${text}, ${when} ${last.node} completed the operation in line ${last.line}`,
  };
}

/** A fault acts as soon as its injection begins, and a change of the members concerns every node. */
function hasAffected(
  { victims, effects, startedNs, injectionNs = 0 }: InjectedFault,
  node: DiagnosedOperation['node'],
  timeNs: number,
): boolean {
  const isConcerned = victims.some((one) => one === node) || effects.includes('changes-members');
  return isConcerned && startedNs - injectionNs <= timeNs;
}

function describeInjectedFault({
  fault,
  kind,
  shape,
  victims,
  startedNs,
  healedNs,
}: InjectedFault): DescribedFault {
  return {
    number: fault + 1,
    text: `${kind}:${shape}${formatVictims(victims)}, ${formatTimeSinceStart(startedNs)} to ${formatTimeSinceStart(healedNs)} (fault ${fault + 1})`,
  };
}

export function formatOperationCells(operation: DiagnosedOperation): readonly string[] {
  const { description, node, outcome, invokeTime, returnTime, line } = operation;
  const unfinished = outcome === 'fail' ? ', failed' : ', outcome unknown';
  const end = returnTime === null ? unfinished : ` to ${formatTimeSinceStart(returnTime)}`;
  return [`${formatTimeSinceStart(invokeTime)}${end}`, node ?? '', `line ${line}`, description];
}

/** Explains one diagnosis: the summary, the counterexample, the other facts and the active faults. */
export function explainDiagnosis(
  diagnosis: Diagnosis,
  run: RunResults,
  drawing: readonly string[] | undefined,
): readonly SummaryLine[] {
  const { typicalCause, circumstances } = diagnosis;
  const faults = describeDiagnosisFaults(diagnosis, run).map(({ text }) => text);
  const hadFaults = run.faults.some(({ outcome }) => outcome === 'injected');
  const [fault = hadFaults ? 'none was active' : 'none', ...others] = limitLines(
    faults,
    SHOWN_FAULTS_MAX,
    '',
  );
  const isTimed = diagnosis.operations.length > 0 || !hadFaults;
  return [
    { text: describeDiagnosis(diagnosis), priority: 0 },
    ...explainCounterexample(diagnosis, drawing),
    ...withPriority(
      4,
      listFurtherFacts(diagnosis).map((fact) => `  ${fact}`),
    ),
    ...withPriority(3, typicalCause === null ? [] : [`  usual cause: ${typicalCause}`]),
    ...withPriority(
      diagnosis.isClientSuspected ? 0 : 1,
      circumstances === undefined ? [] : [`  ${circumstances}`],
    ),
    ...withPriority(1, labelLines('violations', formatDiagnosisCounts(diagnosis, run))),
    ...(isTimed ? labelLines('fault', fault, ...others) : []).map((text, i) => ({
      text,
      priority: 4 * i,
    })),
  ];
}

function explainCounterexample(
  diagnosis: Diagnosis,
  drawing: readonly string[] | undefined,
): readonly SummaryLine[] {
  const { summary, explanation, operations } = diagnosis;
  const indent = (lines: readonly string[]): readonly string[] =>
    lines.map((line) => `    ${line}`);
  if (drawing !== undefined) return withPriority(0, indent(drawing));
  const rows = formatTable(operations.slice(-SHOWN_OPERATIONS_MAX).map(formatOperationCells));
  return [
    ...withPriority(0, summary.startsWith(explanation) ? [] : [`  ${explanation}`]),
    ...withPriority(0, indent(rows)),
  ];
}
