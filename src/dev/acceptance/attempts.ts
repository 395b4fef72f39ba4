/** Decides which scenarios get a second attempt, and describes the attempts. */

export interface ScenarioOutcome {
  readonly status: 'passed' | 'failed' | 'skipped' | 'inconclusive';
  /** The cause of any status but a pass, and the notes of the scenario, in one line. */
  readonly note: string;
}

export interface Attempt extends ScenarioOutcome {
  readonly name: string;
  readonly isShort: boolean;
  readonly minutes: number;
}

/**
 * Runs the scenarios, and then each inconclusive one again, alone.
 *
 * @returns all attempts, in order
 */
export async function runWithSecondAttempts(
  names: readonly string[],
  run: (names: readonly string[]) => Promise<readonly Attempt[]>,
  log: (line: string) => void = (line) => void process.stdout.write(`${line}\n`),
): Promise<readonly Attempt[]> {
  const first = await run(names);
  const attempts = [...first];
  for (const { name } of first.filter(({ status }) => status === 'inconclusive')) {
    log(`${name} proved nothing, so it runs once more, alone`);
    attempts.push(...(await run([name])));
  }
  return attempts;
}

/** Returns the last attempt of each scenario. */
export function listLastAttempts(attempts: readonly Attempt[]): readonly Attempt[] {
  return [...new Map(attempts.map((one) => [one.name, one])).values()];
}

export function isFailure({ status }: ScenarioOutcome): boolean {
  return status === 'failed' || status === 'inconclusive';
}

/** Describes each scenario that has a note or several attempts. */
export function describeAttempts(attempts: readonly Attempt[]): readonly string[] {
  const describe = ({ status, note }: Attempt): string => status + (note && `: ${note}`);
  return listLastAttempts(attempts).flatMap((last) => {
    const own = attempts.filter(({ name }) => name === last.name);
    if (own.length === 1) return last.note === '' ? [] : [`${last.name} ${describe(last)}`];
    return [
      `${last.name} ${last.status} at ${own.length === 2 ? 'the second attempt' : `attempt ${own.length}`}`,
      ...own.map((one, i) => `  attempt ${i + 1} ${describe(one)}`),
    ];
  });
}
