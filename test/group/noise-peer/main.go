// One side of a Noise IX handshake by github.com/flynn/noise. Its arguments are the role and the prologue, and each
// line of input and output is hexadecimal. After the handshake it reads a message with nonce 5, and returns the text
// with nonce 2^40.
package main

import (
	"bufio"
	"encoding/hex"
	"fmt"
	"os"

	"github.com/flynn/noise"
)

var input = bufio.NewScanner(os.Stdin)

func must[Value any](value Value, err error) Value {
	if err != nil {
		panic(err)
	}
	return value
}

func read() []byte {
	input.Scan()
	return must(hex.DecodeString(input.Text()))
}

func main() {
	suite := noise.NewCipherSuite(noise.DH25519, noise.CipherChaChaPoly, noise.HashSHA256)
	isInitiator := os.Args[1] == "initiator"
	state := must(noise.NewHandshakeState(noise.Config{
		CipherSuite:   suite,
		Pattern:       noise.HandshakeIX,
		Initiator:     isInitiator,
		Prologue:      []byte(os.Args[2]),
		StaticKeypair: must(suite.GenerateKeypair(nil)),
	}))
	var send, receive *noise.CipherState
	var message, payload []byte
	var err error
	for _, isWriting := range []bool{isInitiator, !isInitiator} {
		if isWriting {
			message, receive, send, err = state.WriteMessage(nil, []byte("from Go"))
			fmt.Printf("%x\n", must(message, err))
		} else {
			payload, send, receive, err = state.ReadMessage(nil, read())
			payload = must(payload, err)
		}
	}
	fmt.Printf("%x\n%x\n", payload, state.ChannelBinding())
	receive.SetNonce(5)
	text := must(receive.Decrypt(nil, []byte("head"), read()))
	send.SetNonce(1 << 40)
	fmt.Printf("%x\n", must(send.Encrypt(nil, []byte("head"), text)))
}
