package dialect

import (
	"strconv"

	"aergo/repo/words"
	"aergo/sql/lexer"
)

// Routine is a function of a contract that a query may call.
type Routine struct {
	Number    int // the catalogue's ID for the function
	Arguments int
	Result    Kind
}

// RoutineFunction is the SQL function through which SQLite calls a contract's function (a [Routine]). Its
// arguments are Routine.Number, and then the [Kind] and the value of each argument. No statement can name it.
const RoutineFunction = "contract call"

// resolveRoutine resolves the call of a contract's function.
func (r *resolver) resolveRoutine(e *expr) {
	f, err := r.catalogue.Routine(e.names[0].Unquoted(), e.names[1].Unquoted(), r.revision)
	r.checkAt(e.token, err)
	if c := e.call; len(e.args) != f.Arguments || c.star || c.distinct || c.order != nil || c.filter != nil || c.over != nil {
		r.refuse(e.token, "SELECT * FROM aergo_functions lists the functions and their parameters", "%s takes exactly %s",
			e.word, words.Count(int64(f.Arguments), "argument", ""))
	}

	e.setResultKind(f.Result)
	e.routine = f.Number
}

func (w *writer) writeRoutine(e *expr) {
	w.writeToken(e.token, lexer.Quote(RoutineFunction)+" ( "+strconv.Itoa(e.routine))
	for _, a := range e.args {
		w.put(",", strconv.Itoa(int(a.kind)), ",")
		w.writeExpr(a)
	}
	w.put(")")
}
