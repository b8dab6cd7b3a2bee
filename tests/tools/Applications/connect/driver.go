// Is compiled with the settings of go-redis. clients.py describes the roles.
package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strings"
)

func main() {
	client, err := connect()
	if err != nil {
		panic(err)
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var numbers []string
		if lines.Text() == "list" {
			numbers, err = client.LRange(context.Background(), "go", 0, -1).Result()
		} else {
			err = client.RPush(context.Background(), "go", lines.Text()).Err()
		}
		if err != nil {
			fmt.Printf("%q\n", err)
		} else {
			fmt.Println("ok", strings.Join(numbers, " "))
		}
	}
}
