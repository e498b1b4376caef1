import * as swarm from "@pulumi/azure-swarm";

const shop = new swarm.Environment("shop", {
    // SSH is allowed from these networks only.
    operatorNetworks: ["203.0.113.0/24"],
    applications: { web: "compose.yaml" },
});

export const urls = shop.urls;
