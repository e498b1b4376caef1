services:
  page: {image: "nginx:1.27", ports: ["80:80"]}
