const SCRIPT_PATTERN = /\.(?:sql|pgbench)(?:@[^,/\\]*)?\s*(?:,|$)/i;

/** Whether the value of `--workload` is a list of pgbench scripts, such as `read.sql@9,order.sql`. */
export function namesScripts(workload: string | undefined): workload is string {
  return workload !== undefined && SCRIPT_PATTERN.test(workload);
}
