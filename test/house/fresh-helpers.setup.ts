import { vi } from 'vitest';

// Files that share a process share only the built program. Their helpers load anew, with the hooks that those register.
vi.resetModules();
