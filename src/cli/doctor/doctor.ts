import { diagnose, type Diagnosis } from './diagnosis.ts';
import { lookAtEngine } from './containers.ts';
import { lookAtEtcd, lookAtMachine } from './machine.ts';
import { describeDiagnosis } from './text.ts';
import { EXIT, type ExitCode } from '../../lib/exit-codes.ts';

export interface DoctorFlags {
  readonly resultsDir: string;
  readonly json?: boolean;
}

export interface DoctorJson extends Diagnosis {
  readonly schema: 1;
}

/** `gong doctor`: checks this machine for missing tools and resources, and suggests fixes. */
export async function doctorVerb({ resultsDir, json }: DoctorFlags): Promise<ExitCode> {
  const [machine, engine] = await Promise.all([lookAtMachine(resultsDir), lookAtEngine()]);
  const diagnosis = diagnose({ machine, engine, etcd: lookAtEtcd() });
  const asJson: DoctorJson = { schema: 1, ...diagnosis };
  process.stdout.write(
    json === true ? `${JSON.stringify(asJson)}\n` : describeDiagnosis(diagnosis, process.stdout),
  );
  return diagnosis.isFit ? EXIT.pass : EXIT.infrastructure;
}
