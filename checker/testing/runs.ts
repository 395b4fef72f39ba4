/** Scales a property test's case count: a quarter by default, all with `GONG_RUNS=all`. */
export function runs(all: number): number {
  return process.env['GONG_RUNS'] === 'all' ? all : Math.ceil(all / 4);
}
