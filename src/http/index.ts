export {
  type Answer,
  Endpoint,
  type EndpointOptions,
  type Fetch,
  type FetchInit,
  type FetchResponse,
  HttpError,
  type HttpFailure,
  type HttpRequest,
  type Problem,
} from './endpoint.ts';
export { pause } from './pause.ts';
