// Tells from its source whether a function can reach a field of the rules that it belongs to.
import type { AnyNode } from 'acorn';
import { fullAncestor } from 'acorn-walk';
import { functionForm } from './function-form.ts';
import { functionsOfSource } from './same-function.ts';

/**
 * Whether the function or class reads this field of `this` or of an outer variable, or an outer variable of that name. A comment,
 * a parameter or a field of the command with the same name is no use.
 */
export function usesField(source: string, name: string): boolean {
  return functionsOfSource(source).some(({ node, depth }) => {
    if (depth > 1) return false;
    const outer = functionForm(node)?.outerNames ?? [];
    const mayBeRules = (part: AnyNode | null | undefined): boolean =>
      part?.type === 'ThisExpression' || (part?.type === 'Identifier' && outer.includes(part.name));
    const isName = (key: AnyNode): boolean =>
      key.type === 'Identifier' ? key.name === name : key.type === 'Literal' && key.value === name;
    let isUsed = outer.includes(name);
    fullAncestor(node.body, (visited) => {
      const part = visited as AnyNode;
      if (part.type === 'MemberExpression' && mayBeRules(part.object))
        isUsed ||= isName(part.property) || (part.computed && part.object.type === 'ThisExpression');
      else if (
        part.type === 'VariableDeclarator' &&
        part.id.type === 'ObjectPattern' &&
        mayBeRules(part.init)
      )
        isUsed ||= part.id.properties.some((one) => one.type === 'Property' && isName(one.key));
    });
    return isUsed;
  });
}
