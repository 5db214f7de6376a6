// Command aergo-s3 does nothing. Up to release 0.2 it accessed object stores on behalf of aergo, which now
// does so itself. It stays for one release, so that scripts that build or copy it keep working.
package main

func main() {}
