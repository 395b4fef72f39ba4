import { z } from 'zod';
import type { GongConfig } from './config.ts';

const nonEmptyString = z.string().min(1);
const number = z.union([nonEmptyString, z.number()]);

const options = z.strictObject({
  cluster: nonEmptyString.optional(),
  endpoints: nonEmptyString.optional(),
  nodes: number.optional(),
  duration: nonEmptyString.optional(),
  concurrency: number.optional(),
  rate: nonEmptyString.optional(),
  operationTimeout: nonEmptyString.optional(),
  keyOps: number.optional(),
  values: number.optional(),
  nemesisInterval: nonEmptyString.optional(),
  from: nonEmptyString.optional(),
  to: nonEmptyString.optional(),
  hookTimeout: nonEmptyString.optional(),
  basePort: number.optional(),
  spares: number.optional(),
  readMode: nonEmptyString.optional(),
  isolation: nonEmptyString.optional(),
  readFrom: nonEmptyString.optional(),
  threshold: z.array(nonEmptyString).optional(),
  budget: nonEmptyString.optional(),
  expect: nonEmptyString.optional(),
  maxDisk: nonEmptyString.optional(),
});

const settings = z.array(z.record(z.string(), number)).min(1);

const target = z.strictObject({
  target: nonEmptyString,
  name: nonEmptyString.optional(),
  options: options.optional(),
  settings: settings.optional(),
});

const suite = z.strictObject({
  targets: z
    .array(z.union([nonEmptyString, target]))
    .min(1)
    .optional(),
  workloads: z.array(nonEmptyString).min(1).optional(),
  nemeses: z.array(nonEmptyString).min(1).optional(),
  settings: settings.optional(),
  options: options.optional(),
  budget: nonEmptyString.optional(),
  simulated: z.union([z.literal(false), nonEmptyString]).optional(),
});

/** Unknown properties are rejected, because a typo would otherwise be ignored silently. */
export const CONFIG_SCHEMA: z.ZodType<GongConfig> = z.strictObject({
  suites: z.record(nonEmptyString, suite),
});

export const PROPERTY_NAMES: readonly string[] = [
  'suites',
  ...Object.keys(suite.shape),
  ...Object.keys(target.shape),
  ...Object.keys(options.shape),
];
