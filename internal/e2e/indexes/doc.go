// Package indexes tests the files of indexes through the queries that use them.
package indexes
