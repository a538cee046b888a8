export {
  type Mark,
  ORDER_VERSION,
  type OrderCheckpoint,
  type OrderCut,
  type OrderOptions,
  type OrderVersion,
  type StreamRange,
  TotalOrder,
} from './total-order.ts';
