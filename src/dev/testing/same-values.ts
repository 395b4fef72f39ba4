/**
 * For `node --import`, before any test: properties are tried on the values that `GONG_TEST_SEED` (an integer)
 * gives, so that whoever runs the tests of the same sources sees the same.
 */
import fc from 'fast-check';

fc.configureGlobal({ ...fc.readConfigureGlobal(), seed: Number(process.env['GONG_TEST_SEED']) });
