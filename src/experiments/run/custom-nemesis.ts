/** Loads files such as `--nemesis ./step-down.ts`. */
import { CUSTOM_FAULT_BAND, CUSTOM_FAULT_SHAPE } from '../../../nemesis/custom.ts';
import type { NemesisDefinition } from '../../contracts/custom-nemesis.ts';
import { CUSTOM_FAULT_EFFECTS, listEffects } from '../../contracts/fault-effects.ts';
import type { Nemesis } from '../../contracts/nemesis.ts';
import { defined } from '../../lib/assert.ts';
import { usageError } from '../../lib/failure-message.ts';
import { isModulePath } from '../../lib/module-path.ts';
import { formatValue } from '../../targets/file/error-text.ts';
import { loadUserExport } from '../../targets/file/load.ts';
import type { UserCodeBoundary } from '../../targets/file/user-code.ts';
import { isRecord } from '../../targets/responses.ts';
import { CustomFault } from './custom-fault.ts';
import type { SystemUnderTest } from './system.ts';

const MEMBERS = ['inject', 'heal', 'evidence', 'effects'];

/**
 * Adds the nemeses of the named files to the system. The kind of such a nemesis is its path.
 *
 * @param specs - entries of `--nemesis`, or kinds of a schedule
 * @throws UserError (`usage`): the errors of `loadUserExport`, GONG-E782 for an invalid definition
 */
export async function addCustomNemeses<System extends SystemUnderTest>(
  system: System,
  specs: readonly string[],
  scope?: string,
): Promise<System> {
  const kinds = specs.map((spec) => spec.trim().split(':', 1)[0] ?? '');
  const all = new Map(system.nemeses);
  const codes: UserCodeBoundary[] = [];
  for (const file of new Set(kinds.filter(isModulePath))) {
    const { exported, code } = await loadUserExport(file, 'nemesis', scope);
    const why = findDefinitionProblem(exported);
    if (why !== undefined) {
      throw usageError({
        code: 'GONG-E782',
        what: `${file} does not export a valid nemesis`,
        why,
        fix: 'correct the file; see docs/guides/custom-workloads.md',
      });
    }
    all.set(file, toNemesis(exported as NemesisDefinition, code, system.hookTimeoutNs));
    codes.push(code);
  }
  const uncaughtError = (): Error | undefined =>
    system.uncaughtError() ?? codes.find((one) => one.uncaughtError)?.uncaughtError;
  return { ...system, nemeses: all, uncaughtError };
}

function findDefinitionProblem(exported: unknown): string | undefined {
  if (!isRecord(exported)) return 'the export must be the result of defineNemesis({ … })';
  const unknown = Object.keys(exported).find((name) => !MEMBERS.includes(name));
  if (unknown !== undefined)
    return `unknown member ${unknown}; the members of a nemesis are ${MEMBERS.join(', ')}`;
  const { inject, heal = inject, evidence = inject, effects = [] } = exported;
  const [wrong] =
    Object.entries({ inject, heal, evidence }).find(([, one]) => typeof one !== 'function') ?? [];
  if (wrong !== undefined) return `${wrong} must be a function`;
  const known: readonly unknown[] = CUSTOM_FAULT_EFFECTS;
  return Array.isArray(effects) && effects.every((one) => known.includes(one))
    ? undefined
    : `effects is ${formatValue(effects)}, expected a list of ${known.join(', ')}`;
}

function toNemesis(
  definition: NemesisDefinition,
  code: UserCodeBoundary,
  timeoutNs: number,
): Nemesis {
  const effects = listEffects({ effects: definition.effects ?? [] });
  const mayEndNodes = effects.includes('may-restart-node');
  let latest: CustomFault | undefined;
  return {
    kind: code.file,
    requires: 'hooks',
    effects,
    about: 'a custom fault',
    band: CUSTOM_FAULT_BAND,
    shapes: [CUSTOM_FAULT_SHAPE],
    async inject(cluster, fault, _shape, clock, context) {
      const run = { cluster, clock, ...defined(context, 'a custom fault needs its context') };
      const active = new CustomFault({ definition, code, timeoutNs, mayEndNodes }, fault, run);
      latest = active;
      await active.inject();
      return active;
    },
    absorbExit: (node) => latest?.absorbExit(node) === true,
    // Each fault heals itself, also after an error.
    healAll: async () => {},
  };
}
