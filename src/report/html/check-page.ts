import { processName } from '../../../checker/linearizability.ts';
import { describePlantedBug } from '../../results/planted-bug.ts';
import {
  failuresInOrder,
  type JudgeVerdict,
  type KeyOrder,
  type NonLinearizableKeyReport,
  type ReportedOperation,
} from '../../results/verdict.ts';
import { exitCodeOfVerdict } from '../../results/verdict-exit.ts';
import type { PageData, TimelineOperation, ViolationTimelineData } from '../browser/data.ts';
import { toneOfExit } from '../text/exit.ts';
import { viewVerdict } from '../verdicts/index.ts';
import { cachedPageBundle } from './bundle.ts';
import { renderScriptedPage } from './shell.ts';
import { truncateAndSanitize } from './texts.ts';
import { SHOWN_KEYS_MAX, toKeySubject, toOrderSubject } from './timeline-subjects.ts';

/** The history that `gong check` has read. */
export interface CheckedHistory {
  readonly name: string;
  readonly plantedBug?: string | undefined;
  /** The page shows them if no key has failed. */
  readonly orders?: readonly KeyOrder[] | undefined;
}

/**
 * Renders the page of a checked history. The page needs only the result of the check, because a
 * pipe cannot be read again, and the ids of merged or sorted logs are no positions in a file.
 */
export async function renderCheckPage(
  verdict: JudgeVerdict,
  { name, plantedBug, orders = [] }: CheckedHistory,
): Promise<string> {
  const { headline, subject } = viewVerdict(verdict);
  const violations = failuresInOrder(verdict).slice(0, SHOWN_KEYS_MAX).map(buildKeyTimeline);
  const hasFailures = violations.length > 0;
  const { total } = verdict.keys;
  const part =
    hasFailures || orders.length === total ? '' : ` ${orders.length} of the keys have a timeline.`;
  const data: PageData = {
    title: `${headline}: Gong`,
    headline,
    tone: toneOfExit(exitCodeOfVerdict(verdict)),
    explanation: truncateAndSanitize(`${name}: ${subject}.${part}`, 1_000),
    ...(plantedBug !== undefined && {
      warning: truncateAndSanitize(describePlantedBug(plantedBug)),
    }),
    figures: [],
    facts: [],
    diagnoses: [],
    violations: hasFailures ? violations : orders.map(buildOrderTimeline),
    violationsLeftOut: verdict.keys.invalid - violations.length,
    findings: [],
    charts: null,
    staleReads: null,
    tables: [],
    settings: [],
    commands: [],
    files: [],
  };
  return renderScriptedPage(data, await cachedPageBundle());
}

type KnownOperation = Pick<ReportedOperation, 'id' | 'line' | 'process' | 'processName'> &
  Partial<ReportedOperation> & { readonly returnIndex?: number | null };

function buildKeyTimeline(failure: NonLinearizableKeyReport): ViolationTimelineData {
  const { key: _, named, synthetic, ...texts } = toKeySubject(failure);
  const recorded = [...collectOperations(failure).values()].flatMap((one) => {
    const role = named.get(one.id);
    // Without its completion, an operation cannot be drawn. The culprit is drawn as an instant.
    const end = one.returnIndex === undefined && role?.isCulprit ? one.id + 0.5 : one.returnIndex;
    if (role === undefined || end === undefined || one.id < 0) return [];
    return [{ ...toTimelineOperation(one, end), ...role }];
  });
  return {
    ...texts,
    operations: [...synthetic, ...recorded].toSorted((a, b) => a.begin - b.begin),
    faults: failure.duringFaults.map(
      ({ kind, shape, victims, start, heal, startTime, healTime }) => ({
        name: truncateAndSanitize(shape === null ? kind : `${kind}:${shape}`, 80),
        shortName: truncateAndSanitize(kind, 80),
        victims: victims.map((one) => truncateAndSanitize(one, 40)),
        begin: start,
        end: heal,
        beginNs: startTime,
        endNs: healTime,
      }),
    ),
  };
}

function buildOrderTimeline(order: KeyOrder): ViolationTimelineData {
  const { key: _, named, synthetic: __, ...texts } = toOrderSubject(order);
  const traced = [...order.trace.order, ...order.trace.next];
  const ends = new Map(traced.map(({ operation }) => [operation.id, operation.returnIndex]));
  const operations = order.operations
    .filter(({ id }) => named.has(id))
    .map((one) => ({
      ...toTimelineOperation(one, ends.get(one.id) ?? null),
      ...named.get(one.id),
    }));
  return { ...texts, operations: operations.toSorted((a, b) => a.begin - b.begin), faults: [] };
}

/** The trace has the positions of its operations, and the other lists have their times and nodes. */
function collectOperations(failure: NonLinearizableKeyReport): ReadonlyMap<number, KnownOperation> {
  const { couldNotPlace, counterexample, stuck, trace, explanation } = failure;
  const entries = [
    ...stuck.concurrent,
    ...(explanation?.changes ?? []),
    ...(trace?.order ?? []),
    ...(trace?.next ?? []),
  ];
  const parts = (counterexample?.operations ?? [])
    .filter(({ isOwn }) => !isOwn)
    .map((one) => ({ ...one, returnIndex: one.returnIndex ?? one.recordedReturnIndex ?? null }));
  const byId = new Map<number, KnownOperation>();
  for (const one of [
    couldNotPlace,
    ...stuck.lastPlaced,
    ...parts,
    ...entries.map(({ operation }) => operation),
  ])
    byId.set(one.id, { ...byId.get(one.id), ...one });
  return byId;
}

function toTimelineOperation(operation: KnownOperation, end: number | null): TimelineOperation {
  const { id, line, process, node, servedBy, invokeTime = null, returnTime = null } = operation;
  return {
    line,
    client: truncateAndSanitize(processName(process, operation.processName), 80),
    process: null,
    text: '',
    node: truncateAndSanitize([...new Set([node, servedBy])].filter(Boolean).join(' → '), 80),
    outcome: operation.outcome ?? (end === null ? 'info' : 'ok'),
    begin: id,
    end,
    beginNs: invokeTime,
    endNs: returnTime,
    isProof: false,
    isWeak: false,
  };
}
