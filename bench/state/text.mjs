export const whole = (number) => Math.round(number).toLocaleString('en');

export const mean = (values) => values.reduce((sum, value) => sum + value, 0) / values.length;
