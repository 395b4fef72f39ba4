/** Returns a property test's case count: `all` with `GONG_RUNS=all`, otherwise a fraction of it. */
export function propertyTestRuns(all: number, divisor: number = 8): number {
  return IS_LONG_FORM ? all : Math.ceil(all / divisor);
}

/** Whether `GONG_RUNS=all` requests the long form of the tests. */
export const IS_LONG_FORM: boolean = process.env['GONG_RUNS'] === 'all';
