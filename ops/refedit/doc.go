// Package refedit creates, lists, checks out and deletes branches and tags. It makes no transactions.
package refedit
