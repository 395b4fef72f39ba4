import { z } from 'zod';
import { errorMessage } from '../../lib/text.ts';
import { UserError } from '../../lib/user-error.ts';
import { readTextFile } from '../../results/text-file.ts';
import type { Scenario } from './scenario.ts';
import { SCENARIO_SCHEMA_VERSION, scenarioSchema } from './scenario-schema.ts';

/** Returns the file form of a scenario: its JSON with the format version. */
export function toVersionedScenarioJson(scenario: Scenario): Readonly<Record<string, unknown>> {
  return { schema: SCENARIO_SCHEMA_VERSION, ...scenario };
}

/** @throws UserError (`usage`, GONG-E157) if the file is missing or invalid */
export function readScenarioFile(file: string): Scenario {
  return readJsonFile(file, scenarioSchema);
}

/** Validates a scenario that was derived from `file`. @throws UserError (`usage`, GONG-E157) */
export function validateScenario(file: string, scenario: Scenario): Scenario {
  return parseWithSchema(
    file,
    JSON.parse(JSON.stringify(toVersionedScenarioJson(scenario))),
    scenarioSchema,
  );
}

/** @throws UserError (`usage`, GONG-E157), which names the path of the first invalid field */
export function readJsonFile<T>(file: string, schema: z.ZodType<T>): T {
  let value: unknown;
  try {
    value = JSON.parse(readTextFile(file));
  } catch (cause) {
    throw cause instanceof Error && 'code' in cause && cause.code === 'EISDIR'
      ? invalidScenarioError(
          file,
          'the path is a directory, not a file',
          cause,
          'pass its shrunk.json or schedule.json',
        )
      : invalidScenarioError(file, errorMessage(cause), cause);
  }
  return parseWithSchema(file, value, schema);
}

function parseWithSchema<T>(file: string, value: unknown, schema: z.ZodType<T>): T {
  const result = schema.safeParse(value);
  if (result.success) return result.data;
  const { path, message } = firstSchemaIssue(result.error.issues);
  const found = path.reduce<unknown>((parent, key) => Reflect.get(Object(parent), key), value);
  const shown = typeof found === 'object' ? '' : ` (found ${JSON.stringify(found)?.slice(0, 60)})`;
  const why = found === undefined ? 'the field is missing' : message + shown;
  throw invalidScenarioError(
    path.length === 0 ? file : `${file}, ${z.core.toDotPath(path)}`,
    why,
    result.error,
  );
}

function firstSchemaIssue([issue]: readonly z.core.$ZodIssue[]): {
  path: PropertyKey[];
  message: string;
} {
  const { path = [], message = '' } = issue ?? {};
  if (issue?.code === 'unrecognized_keys') {
    return { path: [...path, ...issue.keys.slice(0, 1)], message: 'the field name is unknown' };
  }
  // Of the alternatives of a union, report the one that came closest to matching.
  const depth = ([first]: readonly z.core.$ZodIssue[]): number => first?.path.length ?? 0;
  const alternatives = issue?.code === 'invalid_union' ? issue.errors : [];
  const [closest] = alternatives.toSorted((a, b) => a.length - b.length || depth(b) - depth(a));
  if (closest === undefined) return { path, message };
  const inner = firstSchemaIssue(closest);
  return { path: [...path, ...inner.path], message: inner.message };
}

function invalidScenarioError(
  location: string,
  why: string,
  cause: unknown,
  fix = 'correct the file, or pass a scenario file that gong sim wrote',
): UserError {
  const what = `invalid scenario: ${location}`;
  return new UserError({ kind: 'usage', code: 'GONG-E157', what, why, fix, cause });
}
