/** The approximate memory that the checker needs per byte of history file. */
const MEMORY_PER_HISTORY_BYTE = { lists: 2, registers: 4 };

/** Returns the size of the longest history of transactions that can be checked as a whole. */
export function wholeHistoryBytesMax(model: string, memoryBytesMax: number): number {
  return memoryBytesMax / MEMORY_PER_HISTORY_BYTE[model === 'list-append' ? 'lists' : 'registers'];
}
