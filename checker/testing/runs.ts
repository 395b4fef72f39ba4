/** Returns a property test's case count: `all` with `GONG_RUNS=all`, otherwise a fraction of it. */
export function propertyTestRuns(all: number, divisor: number = 8): number {
  return process.env['GONG_RUNS'] === 'all' ? all : Math.ceil(all / divisor);
}
