import { hash } from 'node:crypto';
import path from 'node:path';
import { shellQuote } from '../../lib/text.ts';
import type { ProjectLayout } from './project.ts';

export interface WorkflowInputs extends Partial<ProjectLayout> {
  /** The budget of the nightly suite. A generated suite is small enough for one machine. */
  readonly budgetMinutes: number;
  readonly usesNamespaces: boolean;
  readonly usesDocker?: boolean;
  /** The command that builds the store, if it is known. */
  readonly buildCommand?: string | undefined;
  /** The built-in targets that the suite starts, such as `postgres@18`. */
  readonly programs?: readonly string[];
}

export type CiService = 'github' | 'gitlab';

interface WorkflowTemplate {
  /** Returns the path of the file below the root of the repository. */
  readonly locate: (prefix: string) => string;
  readonly note?: (prefix: string) => string;
  /** Returns what a runner must offer beyond its defaults. */
  readonly listRunnerNeeds: (inputs: WorkflowInputs) => readonly string[];
  readonly generate: (inputs: WorkflowInputs) => string;
}

/** Without `--no`, npx would download any package named gong if the project lacked it. */
const GONG = 'npx --no -- gong';
const LOG_FILE = 'results/nights/log.jsonl';

/** The time for the installation and the reports. */
const JOB_OVERHEAD_MINUTES = 15;

const ALLOW_NAMESPACES_STEP = `
      - run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0`;

const INSTALL_NETWORK_TOOLS = `
  before_script:
    - apt-get update && apt-get install -y iproute2 iptables`;

/** Returns `gong-services-kv`. The projects of one repository need their own files, jobs and caches. */
function nameProject(prefix: string): string {
  const words = prefix.split(/[^\w.]+/).filter(Boolean);
  const isReadable = /^[\w./-]*$/.test(prefix);
  return ['gong', ...words, ...(isReadable ? [] : [hash('sha256', prefix).slice(0, 6)])].join('-');
}

/** Quotes a YAML scalar, unless it is plain. */
function toScalar(text: string): string {
  return /^[a-z][\w ./*-]*[/ ][\w./*-]+$/i.test(text) ? text : JSON.stringify(text);
}

/** Returns the command that installs the packages, from the folder of the project. */
function formatInstall({ prefix = '', lockFile }: WorkflowInputs): string {
  const up = lockFile && path.relative(`/${prefix}`, path.dirname(`/${lockFile}`));
  return up ? `(cd ${up} && npm ci)` : 'npm ci';
}

/** @param step - the start of a step, with its indentation */
function formatPreparation({ programs = [], buildCommand }: WorkflowInputs, step: string): string {
  const indent = ' '.repeat(step.indexOf('-'));
  const suggest = (when: string, command: string): string =>
    `${indent}# ${when}\n${indent}# ${step.trimStart()}${command}`;
  return [
    programs.length > 0
      ? `${step}${GONG} target fetch ${programs.join(' ')}`
      : suggest(
          'If a suite starts a built-in system, download it first:',
          `${GONG} target fetch etcd`,
        ),
    buildCommand === undefined
      ? suggest('If Gong starts your store, build it first:', 'make')
      : `${step}${buildCommand}`,
  ].join('\n');
}

/**
 * Only the runs of schedules and of people with write access count. A pull request could upload a log
 * whose replays start any program.
 */
function formatLogRecovery(branch: string): string {
  return `      # GitHub evicts caches. The log then comes from the artifact of an earlier night.
      - if: steps.log.outputs.cache-matched-key == ''
        continue-on-error: true
        env:
          GH_TOKEN: \${{ github.token }}
          BRANCH: \${{ github.${branch} }}
        run: |
          for run in $(gh run list --workflow "$GITHUB_WORKFLOW" --branch "$BRANCH" --json databaseId,event \\
            --jq '.[] | select(.event == "schedule" or .event == "workflow_dispatch") | .databaseId'); do
            if gh run download "$run" --name gong-log --dir ${path.dirname(LOG_FILE)}; then break; fi
          done`;
}

function generateGithubWorkflow(inputs: WorkflowInputs): string {
  const { budgetMinutes, usesNamespaces, prefix = '', lockFile } = inputs;
  const name = nameProject(prefix);
  const log = toScalar(prefix + LOG_FILE);
  // No branch has a colon in its name, so no key is the start of another branch's key.
  const keyOf = (branch: string): string => `${name}:\${{ github.${branch} }}:`;
  const key = `${keyOf('ref_name')}\${{ github.run_id }}-\${{ github.run_attempt }}`;
  const defaults = `defaults:\n  run:\n    working-directory: ${toScalar(prefix.slice(0, -1))}\n`;
  const lock = `, cache-dependency-path: ${toScalar(lockFile ?? `${prefix}package-lock.json`)}`;
  const prepare = (
    branch: string,
  ): string => `      # The history tells a fix from another branch, or from an old commit whose job runs again.
      - uses: actions/checkout@v6
        with: { fetch-depth: 0, filter: 'blob:none' }
      - uses: actions/setup-node@v6
        with: { node-version: 24, cache: npm${prefix && lock} }
      - run: ${formatInstall(inputs)}${usesNamespaces ? ALLOW_NAMESPACES_STEP : ''}
${formatPreparation(inputs, '      - run: ')}
      # The log of earlier nightly runs holds the open findings.
      - uses: actions/cache/restore@v5
        id: log
        with:
          path: ${log}
          key: ${key}
          restore-keys: '${keyOf(branch)}'
${formatLogRecovery(branch)}`;
  const upload = (when: string): string => `      - uses: actions/upload-artifact@v6
        if: ${when}
        with:
          name: gong-\${{ github.run_attempt }}
          path: |
            ${prefix}results
            !${prefix}results/latest`;
  return `name: ${name}
on:
  pull_request:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
  actions: read
${prefix && defaults}jobs:
  # A pull request reads the log of its base branch, and never saves it.
  quick:
    if: github.event_name == 'pull_request'
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
${prepare('base_ref')}
      - run: ${GONG} nightly --budget 3m
${upload('failure()')}
  night:
    if: github.event_name != 'pull_request'
    runs-on: ubuntu-latest
    timeout-minutes: ${budgetMinutes + JOB_OVERHEAD_MINUTES}
    # Each branch has one log, so its jobs take turns.
    concurrency:
      group: ${name}-\${{ github.ref }}
      cancel-in-progress: false
    steps:
${prepare('ref_name')}
      # With exec and bash, the signal of a cancellation reaches Gong, which then saves its reports.
      - run: exec ${GONG.replace(' -- ', ' --script-shell=bash -- ')} nightly
        env:
          # Optional: a chat webhook that receives a short summary.
          GONG_DIGEST_WEBHOOK: \${{ secrets.GONG_DIGEST_WEBHOOK }}
      # The log matters most after a failure, so it is always saved.
      - uses: actions/cache/save@v5
        if: always()
        with:
          path: ${log}
          key: ${key}
      - uses: actions/upload-artifact@v6
        if: always()
        with:
          name: gong-log
          path: ${log}
          overwrite: true
${upload('always()')}
`;
}

const locateGitlabWorkflow = (prefix: string): string => `.gitlab/${nameProject(prefix)}.yml`;

function generateGitlabWorkflow(inputs: WorkflowInputs): string {
  const { budgetMinutes, usesNamespaces, prefix = '' } = inputs;
  const name = nameProject(prefix);
  const enter = `    - ${toScalar(`cd ${shellQuote(`./${prefix.slice(0, -1)}`)}`)}\n`;
  const cacheAndScript = (branch: string, policy: string): string => `  cache:
    key: ${name}-$${branch}
    paths: [${toScalar(prefix + LOG_FILE)}]
    unprotect: $[[ inputs.share-log ]]
    ${policy}
  script:
${prefix && enter}    - ${formatInstall(inputs)}
${formatPreparation(inputs, '    - ')}`;
  return `# These jobs run in the stage "test". If your "stages:" has no "test", set the input "stage".
# In .gitlab-ci.yml:
#   include:
#     - local: ${locateGitlabWorkflow(prefix)}
#       inputs: { stage: test, pipeline: push }
spec:
  inputs:
    stage:
      default: test
    # The pipelines that run the quick job. Use merge_request_event only if your own tests run in merge
    # request pipelines, for example through "workflow: rules". Otherwise the quick job would be the only
    # job of such a pipeline, and your failing tests would no longer block a merge.
    pipeline:
      default: push
      options: [push, merge_request_event]
    # GitLab hides the caches of protected branches from other branches, where an open finding then
    # looks new. With true, every branch can read the log, but can also replace it and its replays.
    share-log:
      type: boolean
      default: false
---
.${name}:
  stage: $[[ inputs.stage ]]
  image: node:24${usesNamespaces ? INSTALL_NETWORK_TOOLS : ''}
  variables:
    # The history tells a fix from another branch, or from an old commit whose job runs again.
    GIT_DEPTH: '0'
  artifacts:
    when: always
    paths: [${toScalar(`${prefix}results`)}]
    reports:
      junit: ${toScalar(`${prefix}results/nights/*/junit.xml`)}
${name}-quick:
  extends: .${name}
  rules:
    - if: $CI_PIPELINE_SOURCE == "$[[ inputs.pipeline ]]" && $CI_COMMIT_TAG == null
  # This job reads the log of the default branch, and never saves it.
${cacheAndScript('CI_DEFAULT_BRANCH', 'policy: pull')}
    - GONG_DIGEST_WEBHOOK= ${GONG} nightly --budget 3m
${name}-night:
  extends: .${name}
  timeout: ${budgetMinutes + JOB_OVERHEAD_MINUTES} minutes
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule"
  # Each branch has one log, so its jobs take turns.
  resource_group: ${name}-$CI_COMMIT_REF_SLUG
  # The log of earlier nightly runs holds the open findings. Several runners need a distributed cache.
${cacheAndScript('CI_COMMIT_REF_SLUG', 'when: always')}
    # Optional: the masked CI/CD variable GONG_DIGEST_WEBHOOK names a chat webhook for a short summary.
    - ${GONG} nightly
`;
}

export const CI_WORKFLOW_TEMPLATES: Readonly<Record<CiService, WorkflowTemplate>> = {
  github: {
    locate: (prefix) => `.github/workflows/${nameProject(prefix)}.yml`,
    listRunnerNeeds: () => [],
    generate: generateGithubWorkflow,
  },
  gitlab: {
    locate: locateGitlabWorkflow,
    listRunnerNeeds: ({ usesNamespaces, usesDocker = false }) => [
      ...(usesNamespaces
        ? [
            'the runner must permit unshare, as a privileged one does; the default seccomp profile of Docker forbids it',
          ]
        : []),
      ...(usesDocker
        ? [
            'the job needs Docker and Compose on its own machine, as a runner with the shell executor has; the image node:24 has neither',
          ]
        : []),
    ],
    note: (
      prefix,
    ) => `include ${locateGitlabWorkflow(prefix)} in .gitlab-ci.yml. Its jobs use the stage "test" and branch pipelines;
its first lines show how to choose another stage, or merge request pipelines`,
    generate: generateGitlabWorkflow,
  },
};
