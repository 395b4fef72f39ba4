import type { Attempt, ScenarioOutcome } from './attempts.ts';

/** The part of Vitest's JSON report that the project's tools read. */
export interface VitestReport {
  readonly testResults: readonly {
    readonly name: string;
    readonly assertionResults: readonly {
      readonly title: string;
      readonly status: string;
      readonly duration?: number;
      readonly failureMessages?: readonly string[] | null;
      readonly meta?: { readonly outcome?: ScenarioOutcome };
    }[];
  }[];
}

/**
 * Returns the attempts of one Vitest process. An error that belongs to no test, such as an
 * unhandled rejection, fails the only scenario, or else an attempt with the name `vitest`.
 */
export function readAttempts(
  { names, isShort }: { readonly names: readonly string[]; readonly isShort: boolean },
  exit: number,
  report: VitestReport | undefined,
): readonly Attempt[] {
  const tests = report?.testResults.flatMap(({ assertionResults }) => assertionResults) ?? [];
  const crash = { status: 'failed', note: `Vitest exited with ${exit}` } as const;
  const attempts = names.map((name): Attempt => {
    const test = tests.find(({ title }) => title === name);
    const note = test?.failureMessages?.[0]?.split('\n', 1).join('');
    const outcome = note === undefined ? (test?.meta?.outcome ?? crash) : { ...crash, note };
    return { name, ...outcome, isShort, minutes: (test?.duration ?? 0) / 60_000 };
  });
  if (exit === 0 || attempts.some(({ status }) => status === 'failed')) return attempts;
  return names.length === 1
    ? attempts.map((one) => ({ ...one, ...crash }))
    : [...attempts, { name: 'vitest', ...crash, isShort, minutes: 0 }];
}
