import { z } from 'zod';
import type { GongConfig } from './config.ts';

const word = z.string().min(1);
const number = z.union([word, z.number()]);

const options = z.strictObject({
  cluster: word.optional(),
  endpoints: word.optional(),
  nodes: number.optional(),
  duration: word.optional(),
  concurrency: number.optional(),
  rate: word.optional(),
  operationTimeout: word.optional(),
  keyOps: number.optional(),
  values: number.optional(),
  nemesisInterval: word.optional(),
  from: word.optional(),
  to: word.optional(),
  hookTimeout: word.optional(),
  basePort: number.optional(),
  spares: number.optional(),
  readMode: word.optional(),
  isolation: word.optional(),
  readFrom: word.optional(),
  threshold: z.array(word).optional(),
  budget: word.optional(),
  expect: word.optional(),
  maxDisk: word.optional(),
});

const settings = z.array(z.record(z.string(), number)).min(1);

const target = z.strictObject({
  target: word,
  name: word.optional(),
  options: options.optional(),
  settings: settings.optional(),
});

const suite = z.strictObject({
  targets: z
    .array(z.union([word, target]))
    .min(1)
    .optional(),
  workloads: z.array(word).min(1).optional(),
  nemeses: z.array(word).min(1).optional(),
  settings: settings.optional(),
  options: options.optional(),
  budget: word.optional(),
  simulated: z.union([z.literal(false), word]).optional(),
});

/** Unknown properties are rejected, because a typo would otherwise be ignored silently. */
export const CONFIG: z.ZodType<GongConfig> = z.strictObject({
  suites: z.record(word, suite),
});

export const NAMES: readonly string[] = [
  'suites',
  ...Object.keys(suite.shape),
  ...Object.keys(target.shape),
  ...Object.keys(options.shape),
];
