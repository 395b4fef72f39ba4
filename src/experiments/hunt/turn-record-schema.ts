/** Apart from `TurnRecord`, which is a public type and must not need the types of zod. */
import { z } from 'zod';
import type { TurnRecord } from './turn-record.ts';

const TURNS_SCHEMA = z.record(
  z.string(),
  z.object({
    count: z.int().min(0),
    lastAt: z.iso.datetime(),
    testedAt: z.iso.datetime().optional(),
  }),
);
const MEASUREMENT_SCHEMA = z.number().min(0).optional();

export const TURN_RECORD_SCHEMA: z.ZodType<TurnRecord> = z.object({
  trials: TURNS_SCHEMA,
  scenarios: TURNS_SCHEMA,
  faults: TURNS_SCHEMA,
  workloads: TURNS_SCHEMA,
  variants: TURNS_SCHEMA,
  searchNs: z.number().min(0),
  creditsNs: z.record(z.string(), z.number()),
  sites: z.object({
    attempts: z.record(z.string(), z.int()),
    points: z.record(z.string(), z.array(z.string())),
  }),
  store: z.object({
    failoverNs: MEASUREMENT_SCHEMA,
    okPerSecond: MEASUREMENT_SCHEMA,
    startupNs: MEASUREMENT_SCHEMA,
    auditNs: MEASUREMENT_SCHEMA,
    noiseMax: z.number().min(0.001).max(0.5).optional(),
  }),
});
