export { HTTP_LIMITS_DEFAULT, type HttpLimits } from './limits.ts';
export { type PublicServer, startPublic } from './public/server.ts';
export { type HttpOptions, type HttpServer, startHttp } from './server.ts';
export { type StudioServer, startStudio } from './studio-server.ts';
