package main

import (
	"example.com/pulumi-azure-swarm/sdk/go/azureswarm"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"
)

func main() {
	pulumi.Run(func(ctx *pulumi.Context) error {
		shop, err := azureswarm.NewEnvironment(ctx, "shop", &azureswarm.EnvironmentArgs{
			// SSH is allowed from these networks only.
			OperatorNetworks: pulumi.ToStringArray([]string{"203.0.113.0/24"}),
			Applications:     pulumi.ToStringMap(map[string]string{"web": "compose.yaml"}),
		})
		if err != nil {
			return err
		}
		ctx.Export("urls", shop.Urls)
		return nil
	})
}
