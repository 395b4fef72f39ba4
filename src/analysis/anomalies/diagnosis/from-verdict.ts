import type { Operation, ReportedAnomaly } from '../../../../checker/index.ts';
import { asArrayOrEmpty } from '../../../../checker/internal.ts';
import { summarizeExplanation } from '../../../results/explanation.ts';
import {
  type NonLinearizableKeyReport,
  rateExplanation,
  type ReportedOperation,
} from '../../../results/verdict.ts';
import { isRead } from '../relaxation.ts';
import type { ViolationGroup } from '../violation.ts';
import { matchIgnoredCondition, type PatternMatch, type PatternMatcher } from './patterns.ts';
import {
  type DiagnosisExample,
  type DiagnosisTally,
  listFaultIndexes,
  describeMatch,
  toDiagnosedOperation,
} from './tally.ts';
import { capitalize } from '../../../lib/text.ts';

const EXAMPLE_OPERATIONS_MAX = 12;
const ZERO_CAUSE = 'a read of an absent key must return null, but the store returns the default 0';

/** The common names of the anomalies for which the checker reports none. */
const ISOLATION_ANOMALY_TITLES: Readonly<Record<string, string>> = {
  G0: 'Dirty write',
  G1a: 'Aborted read',
  G1b: 'Intermediate read',
  G1c: 'Circular information flow',
  internal: 'Transaction that contradicts itself',
};

/** Diagnoses violations that only the search proved, from the counterexample of their key. */
export function tallyFromCounterexample(
  { kind, key, explanation }: ViolationGroup,
  count: number,
  failure: NonLinearizableKeyReport | undefined,
  matcher: PatternMatcher,
  isCustomModel: boolean,
): DiagnosisTally {
  if (failure === undefined) {
    const example = {
      key,
      summary: explanation,
      explanation,
      operations: [],
      line: null,
      facts: [],
      furtherFacts: [],
      faults: [],
    };
    return { name: 'undiagnosed', count, rank: -Infinity, example: () => example };
  }
  const proof = listProofOperations(failure);
  const byRole = kind === 'stale-or-lost' ? matchAllReads(proof, matcher) : undefined;
  const name = isForeignRelease(failure)
    ? 'foreign-release'
    : matchIgnoredCondition(kind, failure.couldNotPlace, proof);
  const match = byRole ?? matcher.withoutPattern(proof, name);
  const completions = proof.map(({ returnTime }) => returnTime).filter(Number.isFinite);
  // For a custom model, the checker's sentence names only the impossible result.
  const example = (): DiagnosisExample => ({
    key,
    ...describeMatch(
      match,
      (isCustomModel ? summarizeExplanation(failure) : undefined) ?? failure.sentence,
    ),
    operations: listProofOperations(failure, true).map((one) =>
      toDiagnosedOperation(one, one.description),
    ),
    line: failure.couldNotPlace.line,
    faults: listFaultIndexes(matcher, Math.min(...completions), Math.max(...completions)),
  });
  // An example from a classification rule names the missed write, and is therefore preferred.
  const merit = rateExplanation(failure) * 2 ** 32 - failure.couldNotPlace.id;
  const rank = merit - Number.MAX_SAFE_INTEGER / 2;
  return { name: match.name, count, rank, example };
}

/** Whether the whole proof is a grant, and a later release that succeeded with another token. */
function isForeignRelease({
  counterexample,
  couldNotPlace: release,
}: NonLinearizableKeyReport): boolean {
  const [grant, ...others] = (counterexample?.operations ?? []).filter(
    ({ isWeak, id }) => !isWeak && id !== release.id,
  );
  const isGranted =
    grant?.f === 'acquire' && grant.applied && (grant.returnIndex ?? Infinity) < release.id;
  return (
    isGranted &&
    others.length === 0 &&
    release.f === 'release' &&
    release.applied &&
    release.input !== grant.output
  );
}

/** @param hasSources - adds the writes of the observed value, whose results the proof does not need */
function listProofOperations(
  { counterexample, couldNotPlace }: NonLinearizableKeyReport,
  hasSources = false,
) {
  const isSource = ({ input }: ReportedOperation): boolean =>
    hasSources && input !== null && [input].flat().at(-1) === couldNotPlace.output;
  const others = (counterexample?.operations ?? [])
    .filter((one) => (!one.isWeak || isSource(one)) && !one.isOwn && one.id !== couldNotPlace.id)
    .slice(1 - EXAMPLE_OPERATIONS_MAX);
  return [...others, couldNotPlace]
    .toSorted((a, b) => a.id - b.id)
    .map((one) => ({
      ...one,
      invokeTime: one.invokeTime ?? 0,
      returnTime: one.returnTime ?? Infinity,
    }));
}

/** The counterexample does not show which of its reads is stale, so all must fit the pattern. */
function matchAllReads(
  proof: ReturnType<typeof listProofOperations>,
  matcher: PatternMatcher,
): PatternMatch | undefined {
  const matches = proof.filter(isRead).map((read) => matcher.matchStaleReader(read));
  const name = matches[0]?.name;
  if (name === undefined || matches.some((match) => match?.name !== name)) return undefined;
  return { name, facts: () => [...new Set(matches.flatMap((match) => match?.facts() ?? []))] };
}

/** The transactions of Gong's workloads never write 0. */
function readsZero({ output }: Operation): boolean {
  return asArrayOrEmpty(output)
    .map(asArrayOrEmpty)
    .some(([f, , value]) => f === 'r' && value === 0);
}

export function tallyIsolationAnomaly(
  anomaly: ReportedAnomaly,
  matcher: PatternMatcher,
): DiagnosisTally {
  const { name, knownAs, sentences, transactions, count } = anomaly;
  const common = knownAs ?? ISOLATION_ANOMALY_TITLES[name];
  const words = common ?? (name.startsWith('G') ? 'dependency cycle' : name.replaceAll('-', ' '));
  const isRepeated = words === name.replaceAll('-', ' ');
  const title = `${capitalize(words)}${isRepeated ? '' : ` (${name})`}`;
  const example = (): DiagnosisExample => {
    // Stored verdicts of earlier versions have no lines, and aborted transactions no operation.
    const involved = transactions.slice(0, EXAMPLE_OPERATIONS_MAX).flatMap((text, i) => {
      const operation = matcher.findOperation((anomaly.lines?.[i] ?? 0) - 1);
      const steps = text.slice(text.indexOf(': ') + 2);
      return operation === undefined ? [] : { operation, description: `T${i + 1}: ${steps}` };
    });
    const operations = involved.map(({ operation }) => operation);
    const fromNs = Math.min(...operations.map(({ invokeTime }) => invokeTime));
    const toNs = Math.max(
      ...operations.map(({ returnTime }) => returnTime).filter(Number.isFinite),
    );
    return {
      anomaly: name,
      key: null,
      ...describeMatch(matcher.withoutPattern(operations), sentences.join('; ')),
      ...(name === 'unwritten-element' &&
        operations.some(readsZero) && { typicalCause: ZERO_CAUSE }),
      operations: involved
        .map(({ operation, description }) => toDiagnosedOperation(operation, description))
        .toSorted((a, b) => a.line - b.line),
      line: null,
      faults: listFaultIndexes(matcher, fromNs, toNs),
    };
  };
  return { name: 'isolation-anomaly', title, count: count ?? 1, rank: 0, example };
}
