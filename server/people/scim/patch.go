package scim

import (
	"maps"
	"reflect"
	"slices"

	protocol "github.com/elimity-com/scim"
	scimerrors "github.com/elimity-com/scim/errors"
	"github.com/elimity-com/scim/filter"
	"github.com/elimity-com/scim/schema"
	syntax "github.com/scim2/filter-parser/v2"
)

// patcher applies the operations of RFC 7644, 3.5.2, to a user. The library has checked their paths and
// values against the schemas.
type patcher struct{ core, extension schema.Schema }

// eachOperation calls fn with each operation of a PATCH, after expand has split it.
func eachOperation(operations []protocol.PatchOperation, extension string, fn func(protocol.PatchOperation) error) error {
	for _, operation := range operations {
		parts, err := expand(operation, "", extension)
		for i := 0; i < len(parts) && err == nil; i++ {
			err = fn(parts[i])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// expand splits an operation without a path into one operation for each attribute of its value. An operation
// with a path is returned as it is.
func expand(op protocol.PatchOperation, prefix, extension string) (all []protocol.PatchOperation, err error) {
	if op.Path != nil {
		return []protocol.PatchOperation{op}, nil
	}
	attributes, _ := op.Value.(object)
	for _, name := range slices.Sorted(maps.Keys(attributes)) {
		each := []protocol.PatchOperation{{Op: op.Op, Value: attributes[name]}}
		if name == extension {
			each, err = expand(each[0], extension+":", "")
		} else if path, bad := syntax.ParsePath([]byte(prefix + name)); bad == nil {
			each[0].Path = &path
		} else {
			err = scimerrors.ScimErrorInvalidPath
		}
		if err != nil {
			return nil, err
		}
		all = append(all, each...)
	}
	return all, nil
}

func (p patcher) apply(resource object, op protocol.PatchOperation) error {
	of, path := p.core, op.Path.AttributePath
	if path.URI() == p.extension.ID {
		inner, _ := resource[path.URI()].(object)
		if inner == nil {
			inner = object{}
		}
		resource[path.URI()] = inner
		of, resource = p.extension, inner
	}

	attribute, isKnown := of.Attributes.ContainsAttribute(path.AttributeName)
	name, part := attribute.Name(), path.SubAttributeName()+op.Path.SubAttributeName()
	if !isKnown {
		name = schema.CommonAttributeExternalID // the only attribute outside the schema that the library accepts
	}
	if sub, ok := attribute.SubAttributes().ContainsAttribute(part); ok {
		part = sub.Name()
	}

	list, _ := resource[name].([]any)
	added, _ := op.Value.([]any)
	switch {
	case attribute.MultiValued() && (op.Path.ValueExpression != nil || part != ""):
		patched, err := patchElements(list, attribute, part, op)
		resource[name] = patched
		return err
	case op.Op == protocol.PatchOperationRemove && part == "":
		delete(resource, name)
	case attribute.MultiValued() && op.Op == protocol.PatchOperationAdd:
		isPresent := func(v any) bool {
			return slices.ContainsFunc(list, func(old any) bool { return reflect.DeepEqual(old, v) })
		}
		resource[name] = append(list, slices.DeleteFunc(added, isPresent)...)
	case attribute.HasSubAttributes() && !attribute.MultiValued():
		inner, _ := resource[name].(object)
		resource[name] = patchObject(inner, part, op)
	default:
		resource[name] = op.Value
	}
	return nil
}

// patchObject applies op to the sub-attribute part of a complex value. If part is empty, it sets the
// sub-attributes in op's value.
func patchObject(o object, part string, op protocol.PatchOperation) object {
	if o == nil {
		o = object{}
	}
	switch parts, _ := op.Value.(object); {
	case op.Op == protocol.PatchOperationRemove:
		delete(o, part)
	case part != "":
		o[part] = op.Value
	default:
		maps.Copy(o, parts)
	}
	return o
}

func selects(op protocol.PatchOperation, list schema.CoreAttribute, element object) bool {
	return op.Path.ValueExpression == nil ||
		filter.NewFilterValidator(op.Path.ValueExpression, schema.Schema{Attributes: list.SubAttributes()}).PassesFilter(element) == nil
}

// patchElements applies op to the elements of list that it selects. If op selects by type, as in emails[type
// eq "work"].value, and no element has that type, it adds such an element.
func patchElements(list []any, attribute schema.CoreAttribute, part string, op protocol.PatchOperation) ([]any, error) {
	out, isFound := []any{}, false
	for _, each := range list {
		element, _ := each.(object)
		if !selects(op, attribute, element) {
			out = append(out, each)
		} else if isFound = true; op.Op != protocol.PatchOperationRemove || part != "" {
			out = append(out, patchObject(element, part, op))
		}
	}

	kind, hasType := equalTo(op.Path.ValueExpression, "type")
	switch {
	case isFound, op.Op == protocol.PatchOperationRemove:
		return out, nil
	case hasType:
		return append(out, patchObject(object{"type": kind}, part, op)), nil
	}
	return nil, scimerrors.ScimErrorNoTarget
}
