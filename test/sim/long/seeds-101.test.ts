import { seedSuite } from '../seeds/seed-suite.ts';

seedSuite(101, 151);
