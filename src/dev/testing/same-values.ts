/**
 * Preload this module (`node --import`) to seed all property tests with the integer
 * `GONG_TEST_SEED`.
 */
import fc from 'fast-check';

fc.configureGlobal({ ...fc.readConfigureGlobal(), seed: Number(process.env['GONG_TEST_SEED']) });
