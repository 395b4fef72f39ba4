import { cpus, totalmem } from 'node:os';

const GIB = 1024 ** 3;

/**
 * The kind of this machine, as far as it matters to measurements: `2 × AMD EPYC 7763, 8 GiB`. Two machines of one kind
 * have the same.
 */
export function machineKind(): string {
  const processors = cpus();
  const model = (processors[0]?.model ?? 'unknown processor').replaceAll(/\s+/g, ' ').trim();
  return `${processors.length} × ${model}, ${Math.round(totalmem() / GIB)} GiB`;
}
