import { cpus, totalmem } from 'node:os';

const BYTES_PER_GIB = 1024 ** 3;

/** Describes this machine's hardware for comparing measurements: `2 × AMD EPYC 7763, 8 GiB`. */
export function describeHardware(): string {
  const processors = cpus();
  const model = (processors[0]?.model ?? 'unknown processor').replaceAll(/\s+/g, ' ').trim();
  return `${processors.length} × ${model}, ${Math.round(totalmem() / BYTES_PER_GIB)} GiB`;
}
