// Package cache puts generic containers behind interfaces.
//
// Go compiles the methods of a generic type again in every package that can reach the type, even through a
// private field. An interface ends that reach, so the fields of widely used types have the types of this
// package. internal/lint checks that.
package cache
