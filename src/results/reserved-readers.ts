/** The process ids of reserved readers start here. Their reads are checked, but not measured. */
export const FIRST_RESERVED_PROCESS = 1_000_000_000;

export function isReservedReader(process: number): boolean {
  return process >= FIRST_RESERVED_PROCESS;
}
