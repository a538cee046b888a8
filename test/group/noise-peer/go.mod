module noisepeer

go 1.26.0

require github.com/flynn/noise v1.1.0

require (
	golang.org/x/crypto v0.52.0 // indirect
	golang.org/x/sys v0.45.0 // indirect
)
