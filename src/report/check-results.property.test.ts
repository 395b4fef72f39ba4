import fc from 'fast-check';
import { expect, test } from 'vitest';
import { makeSingleKeyVerdict } from '../analysis/judge/single-key.ts';
import { isolationVerdict, resultFromAnomalies } from '../analysis/judge/isolation/verdict.ts';
import { EXIT, type ExitCode, worstExit } from '../lib/exit-codes.ts';
import { NODE_CRASHED } from '../results/cluster-log.ts';
import { exitCodeOfVerdict } from '../results/verdict-exit.ts';
import type { JudgeVerdict } from '../results/verdict.ts';
import { exitCodeOfResults, listCheckResults } from './check-results.ts';
import { exitCodeOfFinding } from './cluster-findings.ts';
import { hasCrashed } from './node-exit.ts';
import type { RunResults } from './record.ts';
import { SAMPLE_OUTCOME } from './testing/sample-run.ts';

/** The exit code as release 0.4.0 decides it, except that a stall precedes a signal and an undecided history. */
function decideReleasedExit(run: RunResults, excuses: boolean): ExitCode {
  const { verdict, exits, findings, gateFailures, statistics, outcome } = run;
  const errors = (outcome?.errors ?? []).map(({ exit = EXIT.bug }) => exit);
  const isStalled = findings.some(({ severity }) => severity === 'stall');
  const ofVerdict = verdict === undefined ? EXIT.pass : exitCodeOfVerdict(verdict, { excuses });
  return worstExit([
    ...errors,
    isStalled && ofVerdict !== EXIT.violation ? EXIT.pass : ofVerdict,
    outcome?.interrupted === true && !isStalled ? (outcome.exit as ExitCode) : EXIT.pass,
    ...(errors.includes(EXIT.usage) ? exits.filter(hasCrashed) : exits).flatMap((exit) =>
      hasCrashed(exit) ? EXIT.nodeCrashed : exit.explainedBy ? [] : EXIT.infrastructure,
    ),
    ...findings.map(exitCodeOfFinding),
    ...(gateFailures.length > 0 ? [EXIT.provedNothing] : []),
    ...(statistics?.thresholds.some(({ kept }) => !kept) ? [EXIT.thresholdBroken] : []),
  ]);
}

/** Most lists are empty, so that a rare result can decide the exit code. */
const rarely = <T>(...values: T[]) =>
  fc.oneof(
    { weight: 3, arbitrary: fc.constant<T[]>([]) },
    { weight: 1, arbitrary: fc.array(fc.constantFrom(...values), { maxLength: 3 }) },
  );

const verdicts = fc
  .tuple(
    fc.constantFrom('keys', 'isolation', 'eventual', 'unread', 'none'),
    fc.constantFrom<JudgeVerdict['valid']>(true, true, false, 'unknown'),
    fc.constantFrom(0, 9, 9),
    fc.boolean(),
  )
  .map(([kind, valid, completed, hasOpenKey]): JudgeVerdict | undefined => {
    if (kind === 'none') return undefined;
    if (kind === 'unread')
      return makeSingleKeyVerdict({ valid: 'unknown', model: 'kafka' }, 'time');
    if (kind === 'isolation') {
      const spec = { path: '', model: 'bank', by: 'balances', isolation: 'serializable' } as const;
      const result = resultFromAnomalies({ completed, crashed: 0, failed: 0, anomalies: [] }, spec);
      return isolationVerdict(spec, { ...result, valid }, { elapsedNs: 0 });
    }
    const isKeys = kind === 'keys';
    const base = makeSingleKeyVerdict(
      { valid: 'unknown', model: isKeys ? 'set' : 'kafka' },
      isKeys ? 'time' : 'final-reads',
    );
    const unknown = valid === 'unknown' || (isKeys && !valid && hasOpenKey) ? base.unknown : [];
    const keys = { total: 3, valid: 1, invalid: Number(!valid), unknown: unknown.length };
    const undecided = valid === 'unknown' || (completed === 0 && hasOpenKey) ? 'silent' : undefined;
    const counts = { updates: { acknowledged: 1, unknown: 0 }, finalReaders: 1, times: null };
    const eventual = { ...counts, anomalies: [], ...(undecided && { undecided }) };
    return { ...base, valid, completed, keys, unknown, ...(!isKeys && { eventual }) };
  });

const EXITED = { node: 'n1', atNs: 1, code: 1, signal: null };
const runs = fc
  .record({
    verdict: verdicts,
    exits: rarely<object>(
      EXITED,
      { ...EXITED, finding: NODE_CRASHED },
      { ...EXITED, explainedBy: 'exec' },
    ),
    severities: rarely('violation', 'stall', 'warning'),
    gateFailures: rarely({ gate: 'overlap', sentence: 'none' }),
    kept: rarely(true, false),
    errors: rarely<ExitCode>(EXIT.usage, EXIT.infrastructure, EXIT.bug),
    signals: rarely<ExitCode>(EXIT.interrupted, EXIT.terminated),
  })
  .map(({ severities, kept, errors, signals: [signal], ...rest }) => {
    const outcome = {
      ...SAMPLE_OUTCOME,
      exit: signal ?? EXIT.pass,
      interrupted: signal !== undefined,
      errors: errors.map((exit) => ({ code: 'GONG-E001', what: 'a', why: 'b', exit })),
    };
    const findings = severities.map((severity) => ({
      check: 'two-leaders',
      severity,
      sentence: 's',
    }));
    const statistics = { thresholds: kept.map((one) => ({ text: 't', shown: 's', kept: one })) };
    return { ...rest, findings, statistics, outcome, faults: [] } as unknown as RunResults;
  });

test('the list of results gives the released exit code', () => {
  const seen = new Set<ExitCode>();
  const property = fc.property(runs, fc.boolean(), (run, isExcused) => {
    const exit = exitCodeOfResults(listCheckResults(run, isExcused));
    seen.add(exit);
    expect(exit).toBe(decideReleasedExit(run, isExcused));
  });
  fc.assert(property, { numRuns: 5_000 });
  expect(Object.values(EXIT).filter((exit) => !seen.has(exit))).toEqual([EXIT.regression]);
});
