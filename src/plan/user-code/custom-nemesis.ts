/** Loads files such as `--nemesis ./step-down.ts`, and the `faults` of a target. */
import {
  CUSTOM_FAULT_BAND,
  CUSTOM_FAULT_SHAPE,
  DECLARED_FAULT_SHAPE,
} from '../../../nemesis/custom.ts';
import { nemeses } from '../../../nemesis/index.ts';
import type { NemesisDefinition } from '../../contracts/custom-nemesis.ts';
import { CUSTOM_FAULT_EFFECTS, listEffects } from '../../contracts/fault-effects.ts';
import type { Nemesis } from '../../contracts/nemesis.ts';
import { defined } from '../../lib/assert.ts';
import { usageError } from '../../lib/failure-message.ts';
import { isModulePath } from '../../lib/module-path.ts';
import { formatValue } from '../../targets/file/error-text.ts';
import { loadUserExport } from '../../targets/file/load.ts';
import { UserCodeBoundary } from '../../targets/file/user-code.ts';
import { isRecord } from '../../targets/responses.ts';
import { CustomFault, type CustomFaultSource } from './custom-fault.ts';
import { findDeclaredNameProblem } from '../documented-anomalies.ts';
import type { LoadedSystem } from '../load-system.ts';

const MEMBERS = ['inject', 'heal', 'evidence', 'effects'];

export interface LoadedNemeses {
  readonly nemeses: ReadonlyMap<string, Nemesis>;
  /** Returns an uncaught error of the code of a custom fault. */
  readonly uncaughtError: () => Error | undefined;
}

export function joinNemeses(first: LoadedNemeses, second: LoadedNemeses): LoadedNemeses {
  return {
    nemeses: new Map([...first.nemeses, ...second.nemeses]),
    uncaughtError: () => first.uncaughtError() ?? second.uncaughtError(),
  };
}

/**
 * Returns the built-in nemeses, followed by the `faults` of the target.
 *
 * @throws UserError (`usage`): GONG-E940 for an invalid name, GONG-E941 for an invalid definition
 */
export function loadDeclaredFaults({
  target,
  targetCode,
  hookTimeoutNs: timeoutNs,
}: Pick<LoadedSystem, 'target' | 'targetCode' | 'hookTimeoutNs'>): LoadedNemeses {
  const code = targetCode ?? new UserCodeBoundary(target.name);
  const all = new Map(nemeses);
  for (const [name, definition] of Object.entries(target.faults ?? {})) {
    const whyNotName = findDeclaredNameProblem(name);
    if (whyNotName !== undefined) {
      throw usageError({
        code: 'GONG-E940',
        what: `${code.file}: target.faults cannot have the name ${JSON.stringify(name)}`,
        why: whyNotName,
        fix: 'choose another name, such as move-shard',
      });
    }
    const why = findDefinitionProblem(definition);
    if (why !== undefined) {
      throw usageError({
        code: 'GONG-E941',
        what: `${code.file}: target.faults['${name}'] is not a valid nemesis`,
        why,
        fix: 'correct the fault; see docs/guides/custom-workloads.md',
      });
    }
    all.set(name, toNemesis({ definition, code, timeoutNs, declaredAs: name }));
  }
  return { nemeses: all, uncaughtError: () => code.uncaughtError };
}

/**
 * Loads the nemeses of the named files. The kind of such a nemesis is its path.
 *
 * @param specs - entries of `--nemesis`, or kinds of a schedule
 * @throws UserError (`usage`): the errors of `loadUserExport`, GONG-E782 for an invalid definition
 */
export async function loadFaultFiles(
  specs: readonly string[],
  timeoutNs: number,
  scope?: string,
): Promise<LoadedNemeses> {
  const kinds = specs.map((spec) => spec.trim().split(':', 1)[0] ?? '');
  const all = new Map<string, Nemesis>();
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
    const definition = exported as NemesisDefinition;
    all.set(file, toNemesis({ definition, code, timeoutNs }));
    codes.push(code);
  }
  return {
    nemeses: all,
    uncaughtError: () => codes.find((one) => one.uncaughtError)?.uncaughtError,
  };
}

function findDefinitionProblem(exported: unknown): string | undefined {
  if (!isRecord(exported)) return 'a nemesis must be the result of defineNemesis({ … })';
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

function toNemesis(source: Omit<CustomFaultSource, 'effects' | 'isNeeded'>): Nemesis {
  const { definition, code, declaredAs } = source;
  const effects = listEffects({ effects: definition.effects ?? [] });
  const injected: CustomFault[] = [];
  return {
    kind: declaredAs ?? code.file,
    requires: 'hooks',
    effects,
    about: 'a custom fault',
    band: CUSTOM_FAULT_BAND,
    shapes: [declaredAs === undefined ? CUSTOM_FAULT_SHAPE : DECLARED_FAULT_SHAPE],
    async inject(cluster, fault, _shape, clock, context) {
      const run = { cluster, clock, ...defined(context, 'a custom fault needs its context') };
      const isNeeded =
        run.planned.isOptional !== true && !injected.some((one) => one.hasReachedStore);
      const active = new CustomFault({ ...source, effects, isNeeded }, fault, run);
      injected.push(active);
      await active.inject();
      return active;
    },
    absorbExit: (node) => injected.at(-1)?.absorbExit(node) === true,
    async healAll() {
      for (const one of injected.splice(0)) await one.finishPostponedHeal();
    },
  };
}
