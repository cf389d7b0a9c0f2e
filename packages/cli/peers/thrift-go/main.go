// Uploads with the defaults and then with other values, and prints each reply as JSON. The argument is HOST:PORT.
package main

import (
	"context"
	"encoding/json"
	"log"
	"os"

	"github.com/apache/thrift/lib/go/thrift"

	"peer/gen-go/files"
)

func main() {
	transport := thrift.NewTFramedTransportConf(thrift.NewTSocketConf(os.Args[1], nil), nil)
	if err := transport.Open(); err != nil {
		log.Fatal(err)
	}
	defer transport.Close()
	client := files.NewFilesClientFactory(transport, thrift.NewTBinaryProtocolFactoryConf(nil))
	// The fields of the second upload have Go's zero values.
	for _, upload := range []*files.Upload{files.NewUpload(), {Mode: files.Mode_SLOW}} {
		reply, err := client.Put(context.Background(), upload)
		if err != nil {
			log.Fatal(err)
		}
		if err := json.NewEncoder(os.Stdout).Encode(reply); err != nil {
			log.Fatal(err)
		}
	}
}
