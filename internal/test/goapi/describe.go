package goapi

import (
	"context"
	"fmt"
	"go/types"
	"slices"
	"strings"
)

// Promise says which part of a module has to stay compatible.
type Promise struct {
	Module   string
	Packages []string // relative to the module
	// Except lists the declarations ("repo.Over") and members ("repo.Repo.Inside") that may change. The types
	// that only they expose may change, too.
	Except []string
}

// Describe returns the promised API of the module in dir: the exported declarations of its packages, and the
// exported fields and methods of every type of the module that a program can reach from them.
func Describe(ctx context.Context, dir string, promise Promise) (Description, error) {
	var paths []string
	for _, name := range promise.Packages {
		paths = append(paths, promise.Module+"/"+name)
	}
	loaded, err := load(ctx, dir, paths)
	if err != nil {
		return nil, err
	}

	d := describer{promise: promise, result: Description{}}
	for i, name := range promise.Packages {
		if pkg := loaded[paths[i]]; pkg != nil {
			d.describePackage(name, pkg)
		}
	}
	return d.result, nil
}

type describer struct {
	promise Promise
	result  Description
}

func (d *describer) describePackage(section string, pkg *types.Package) {
	facts := map[string]string{}
	d.result[section] = facts
	for _, name := range pkg.Scope().Names() {
		object := pkg.Scope().Lookup(name)
		if !object.Exported() || slices.Contains(d.promise.Except, section+"."+name) {
			continue
		}
		switch object.(type) {
		case *types.Const:
			facts[name] = "const " + d.format(object.Type())
		case *types.Var:
			facts[name] = "var " + d.format(object.Type())
		case *types.TypeName:
			facts[name] = "type " + d.format(object.Type())
		default:
			facts[name] = d.format(object.Type())
		}
	}
}

// describeType adds a section for one of the module's types to the API description, unless the description
// already has that section.
func (d *describer) describeType(name string, t *types.Named) {
	section := "<" + name + ">"
	if d.result[section] != nil {
		return
	}
	facts := map[string]string{}
	d.result[section] = facts
	isPromised := func(member types.Object) bool {
		return member.Exported() && !slices.Contains(d.promise.Except, name+"."+member.Name())
	}

	var kind string
	switch t.Underlying().(type) {
	case *types.Struct:
		kind = "struct"
	case *types.Interface:
		kind = "interface"
	default:
		kind = d.format(t.Underlying())
	}
	facts[kindFact] = d.formatTypeParams(t.TypeParams()) + kind
	if kind == "struct" && types.Comparable(t) {
		facts[comparableFact] = "true"
	}

	for _, fieldName := range fieldNames(t, map[types.Type]bool{}) {
		object, index, _ := types.LookupFieldOrMethod(t, true, nil, fieldName)
		field, isField := object.(*types.Var)
		switch {
		case !isField || !isPromised(field):
		case len(index) > 1: // a composite literal cannot name it
			facts[fieldName] = promotedField + d.format(field.Type())
		default:
			facts[fieldName] = directField + d.format(field.Type())
		}
	}
	// Record the method set of t after that of *t, so that a method in both sets is recorded as a value
	// method.
	for i, receiver := range []types.Type{types.NewPointer(t), t} {
		for method := range types.NewMethodSet(receiver).Methods() {
			if isPromised(method.Obj()) {
				facts[method.Obj().Name()] = []string{pointerMethod, valueMethod}[i] + d.format(method.Type())
			}
		}
	}
}

// fieldNames returns the names of the fields of a struct and of the structs that it embeds.
func fieldNames(t types.Type, seen map[types.Type]bool) []string {
	if pointer, ok := types.Unalias(t).(*types.Pointer); ok {
		t = pointer.Elem()
	}
	fields, ok := t.Underlying().(*types.Struct)
	if !ok || seen[fields] {
		return nil
	}
	seen[fields] = true

	var names []string
	for field := range fields.Fields() {
		names = append(names, field.Name())
		if field.Embedded() {
			names = append(names, fieldNames(field.Type(), seen)...)
		}
	}
	return names
}

// format returns the text of a type, with aliases resolved and parameter names omitted. It also adds to the
// description any types in t that this Go module defines.
func (d *describer) format(t types.Type) string {
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		return d.formatNamed(t)
	case *types.Basic:
		return types.Typ[t.Kind()].Name() // byte is uint8
	case *types.TypeParam:
		return fmt.Sprintf("$%d", t.Index())
	case *types.Pointer:
		return "*" + d.format(t.Elem())
	case *types.Slice:
		return "[]" + d.format(t.Elem())
	case *types.Array:
		return fmt.Sprintf("[%d]%s", t.Len(), d.format(t.Elem()))
	case *types.Map:
		return "map[" + d.format(t.Key()) + "]" + d.format(t.Elem())
	case *types.Chan:
		return map[types.ChanDir]string{types.SendRecv: "chan ", types.SendOnly: "send chan ", types.RecvOnly: "receive chan "}[t.Dir()] +
			d.format(t.Elem())
	case *types.Signature:
		return "func" + d.formatTypeParams(t.TypeParams()) + d.formatTuple(t.Params(), t.Variadic()) + d.formatTuple(t.Results(), false)
	case *types.Struct:
		var fields []string
		for field := range t.Fields() {
			fields = append(fields, field.Name()+" "+d.format(field.Type()))
		}
		return "struct{" + strings.Join(fields, "; ") + "}"
	case *types.Interface:
		if !t.IsMethodSet() {
			return t.String()
		}
		var methods []string
		for method := range t.Methods() {
			methods = append(methods, method.Name()+" "+d.format(method.Type()))
		}
		return "interface{" + strings.Join(methods, "; ") + "}"
	default:
		return t.String()
	}
}

func (d *describer) formatNamed(t *types.Named) string {
	name := t.Obj().Name()
	if pkg := t.Obj().Pkg(); pkg != nil {
		name = pkg.Path() + "." + name
	}
	if relative, ok := strings.CutPrefix(name, d.promise.Module+"/"); ok {
		d.describeType(relative, t.Origin())
		name = "<" + relative + ">"
	}

	var arguments []string
	for argument := range t.TypeArgs().Types() {
		arguments = append(arguments, d.format(argument))
	}
	return name + formatBrackets(arguments)
}

func (d *describer) formatTypeParams(params *types.TypeParamList) string {
	var constraints []string
	for param := range params.TypeParams() {
		constraints = append(constraints, d.format(param.Constraint()))
	}
	return formatBrackets(constraints)
}

func formatBrackets(items []string) string {
	if len(items) == 0 {
		return ""
	}
	return "[" + strings.Join(items, ", ") + "]"
}

func (d *describer) formatTuple(tuple *types.Tuple, isVariadic bool) string {
	var items []string
	for variable := range tuple.Variables() {
		items = append(items, d.format(variable.Type()))
	}
	if isVariadic {
		items[len(items)-1] += "..."
	}
	return "(" + strings.Join(items, ", ") + ")"
}
