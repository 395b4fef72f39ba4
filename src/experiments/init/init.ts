import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Interface } from 'node:readline/promises';
import { shellQuote } from '../../lib/text.ts';
import { findConfigs } from '../nightly/config/read.ts';
import { stringifyOptions } from '../nightly/combinations.ts';
import { makeFileWriteError } from '../../results/write-error.ts';
import { EXIT, type ExitCode } from '../../lib/exit-codes.ts';
import { requireOneOf } from '../../plan/flags/flag-values.ts';
import {
  computeBudgetMinutes,
  generateConfigFile,
  type StarterSuiteOptions,
} from './config-file.ts';
import {
  guessBuildCommand,
  ignoreResults,
  listWorkflowNeeds,
  locateFromProject,
  readProjectLayout,
} from './project.ts';
import { TARGET_MODULE_FILE_NAME } from './suite.ts';
import { type CiService, CI_WORKFLOW_TEMPLATES } from './workflow.ts';
import { type ExperimentControl, type ExperimentResult, sendNote, sendText } from '../control.ts';
import { STARTABLE_CLUSTERS } from '../../plan/cluster-kinds/index.ts';
import { optionsToArgs } from '../../lib/options/command-line.ts';
import { type InitFlags, needsDocker, setUpExistingTarget, setUpNewTarget } from './setup.ts';

/** The steps that take over the user's terminal. Without them, nothing is asked and nothing is run. */
interface InitTerminal {
  readonly openPrompt: () => Interface | undefined;
  runFirstTest(suite: StarterSuiteOptions): Promise<ExitCode>;
}

const CONFIG_FILE = 'gong.config.ts';

/** `gong init`: writes the files for nightly tests and returns the exit code of a first run. */
export async function runInitCommand(
  flags: InitFlags,
  control: ExperimentControl,
  user?: InitTerminal,
): Promise<ExperimentResult> {
  const services = Object.keys(CI_WORKFLOW_TEMPLATES) as CiService[];
  const ci = flags.ci === 'none' ? undefined : requireOneOf('--ci', flags.ci, services);
  const setup = await (flags.target === undefined
    ? setUpNewTarget(flags, control, user?.openPrompt)
    : setUpExistingTarget(flags.target, flags));
  if (setup === undefined || control.signal.aborted) {
    sendNote(control, '\nnothing was written\n');
    return { exit: EXIT.interrupted };
  }
  const { targetText } = setup;
  const buildCommand = setup.start === undefined ? undefined : guessBuildCommand(setup.start);
  const suite = { ...setup.suite, build: buildCommand };
  const layout = await readProjectLayout();
  const template = ci && CI_WORKFLOW_TEMPLATES[ci];
  // CI reads workflows only at the root of the repository.
  const workflow = template && {
    ...template,
    path: locateFromProject(layout, template.locate(layout.prefix)),
  };
  const sizing = {
    ...layout,
    budgetMinutes: computeBudgetMinutes(suite),
    usesNamespaces: STARTABLE_CLUSTERS.get(flags.cluster ?? '')?.namespaces !== undefined,
    usesDocker: needsDocker(flags),
    buildCommand,
    programs: setup.programs,
  };
  // A new gong.config.ts would take precedence over a configuration in any other format.
  const [existing] = findConfigs();
  const files = [
    ...(targetText === undefined ? [] : [{ path: TARGET_MODULE_FILE_NAME, text: targetText }]),
    ...(existing === undefined ? [{ path: CONFIG_FILE, text: generateConfigFile(suite) }] : []),
    ...(workflow === undefined ? [] : [{ path: workflow.path, text: workflow.generate(sizing) }]),
  ];
  for (const file of files) sendText(control, `${writeIfAbsent(file.path, file.text)}\n`);
  const ignored = await ignoreResults();
  if (ignored !== undefined) sendText(control, `${ignored}\n`);
  if (existing !== undefined) sendText(control, formatExistingConfigWarning(existing, suite));
  if (workflow?.note !== undefined) sendText(control, `${workflow.note(layout.prefix)}\n`);
  const build = { isNeeded: setup.start !== undefined, command: buildCommand };
  const needs = workflow && [
    ...listWorkflowNeeds(workflow.path, layout, build),
    ...workflow.listRunnerNeeds(sizing),
  ];
  for (const need of needs ?? []) sendText(control, `note: ${need}\n`);
  const isChecked = flags.check && user !== undefined;
  if (isChecked) sendText(control, '\nstarting a first run of 10 s:\n');
  const exit = isChecked ? await user.runFirstTest(suite) : EXIT.pass;
  if (exit === EXIT.violation && targetText !== undefined)
    sendText(
      control,
      `\nif every read returned null, check the path of the read in ${TARGET_MODULE_FILE_NAME}\n`,
    );
  const { basePort, ...options } = suite.options;
  // A hunt chooses its own ports.
  if (exit === EXIT.pass && options['endpoints'] === undefined && basePort === undefined) {
    const workload = flags.workload === undefined ? [] : ['--workload', flags.workload];
    const args = [
      '--target',
      suite.target,
      ...workload,
      ...optionsToArgs(stringifyOptions(options)),
    ];
    sendText(
      control,
      `\nnext, search for bugs under faults: npx gong hunt ${args.map(shellQuote).join(' ')}\n`,
    );
  }
  return { exit };
}

function formatExistingConfigWarning(file: string, initial: StarterSuiteOptions): string {
  const { target, name, options, workloads, nemeses, build } = initial;
  const targets = [{ target, name, options }];
  const suite = JSON.stringify({ targets, workloads, nemeses, hunt: true, build });
  return (
    `kept ${file} (already exists)\nwarning: no suite was added. To test this store, add a ` +
    `suite like this to ${file}:\n  ${suite}\n`
  );
}

function writeIfAbsent(file: string, text: string): string {
  try {
    mkdirSync(path.dirname(file), { recursive: true });
    writeFileSync(file, text, { flag: 'wx' });
    return `wrote ${file}`;
  } catch (cause) {
    const isThere = cause instanceof Error && 'code' in cause && cause.code === 'EEXIST';
    if (isThere)
      return `kept ${file} (already exists); delete the file to generate it from these options`;
    throw makeFileWriteError(file, cause);
  }
}
