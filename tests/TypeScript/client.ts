import createClient from "openapi-fetch";
import type { components, operations, paths } from "./api.js";

declare const process: { argv: string[] };
type Bytes = string | { base64: string };
type Schemas = components["schemas"];

function equal<T>(actual: T, expected: NoInfer<T>) {
  const [got, wanted] = [JSON.stringify(actual), JSON.stringify(expected)];
  if (got !== wanted) throw new Error(`expected ${wanted}, got ${got}`);
}

const baseUrl = process.argv[2];
const Accept = "application/vnd.dynamo.key+json";
const api = createClient<paths>({ baseUrl, headers: { Authorization: "Bearer secret", Accept } });
const path = { bucket: "shop", key: "cart/1" };
const query = { overwrite: true, ttl: "1h" };

for (const body of ["apple", "pear"]) {
  const put = await api.PUT("/buckets/{bucket}/keys/{key}", {
    params: { path, query }, body, bodySerializer: text => text, headers: { "Content-Type": "text/plain" },
  });
  equal(put.data?.took[0].node, "n1");
}

const got = await api.GET("/buckets/{bucket}/keys/{key}", { params: { path } });
if (typeof got.data !== "object") throw new Error("expected the JSON document");
equal<Bytes[]>(got.data.values, ["pear"]);
const context: operations["getKey"]["responses"][200]["headers"]["X-Dynamo-Context"] = got.data.context;
equal<string | undefined>(context, got.response.headers.get("X-Dynamo-Context") ?? "");

const items = [{ key: { base64: "/w==" }, value: { base64: "/gA=" } }, { key: "", value: "no key" }];
const written = await api.POST("/buckets/{bucket}/batch-put", { params: { path, query }, body: { items } });
equal(written.data?.results.map(result => result.problem?.status ?? result.status), [200, 400]);
const read = await api.POST("/buckets/{bucket}/batch-get", { params: { path }, body: { keys: [items[0].key, "x"] } });
equal<Bytes[] | undefined>(read.data?.results.flatMap(result => result.values ?? []), [items[0].value]);

const page = await api.GET("/buckets/{bucket}/keys", { params: { path, query: { prefix: "cart", values: true } } });
if (typeof page.data !== "object") throw new Error("expected a page");
equal<Bytes[] | undefined>(page.data.results?.map(result => result.key), page.data.keys);

const orders = { bucket: "orders", key: "ada" };
const sorts: Bytes[] = ["a+b", { base64: "/w==" }];
await api.POST("/buckets/{bucket}/batch-put", {
  params: { path: orders }, body: { items: sorts.map(sort => ({ key: orders.key, sort, value: "tea" })) },
});
const queried = await api.GET("/buckets/{bucket}/collections/{key}", {
  params: { path: orders, query: { from: "a+b", descending: true } },
});
equal<(Bytes | undefined)[] | undefined>(queried.data?.items.map(item => item.sort).reverse(), sorts);
const order = await api.GET("/buckets/{bucket}/keys/{key}", { params: { path: orders, query: { sort: "a+b" } } });
equal(order.response.status, 200);

const map = { params: { path: { ...path, key: "profile" } } };
await api.POST("/buckets/{bucket}/maps/{key}", { ...map, body: { update: { tags: { add: ["red"] } } } });
const profile = await api.GET("/buckets/{bucket}/maps/{key}", map);
equal(profile.data?.value, [{ field: "tags", type: "set", value: ["red"] }]);

await api.DELETE("/buckets/{bucket}/keys/{key}", { params: { path, header: { "X-Dynamo-Context": context } } });
equal((await api.GET("/buckets/{bucket}/keys/{key}", { params: { path } })).response.status, 404);
equal((await createClient<paths>({ baseUrl }).GET("/buckets")).error?.status, 401);

// @ts-expect-error A key is text or base64.
({ keys: [1] }) satisfies Schemas["BatchGet"];
// @ts-expect-error An item needs a value.
({ items: [{ key: "k" }] }) satisfies Schemas["BatchPut"];
// @ts-expect-error A register holds bytes.
({ value: 1 }) satisfies Schemas["RegisterUpdate"];
// @ts-expect-error No data type has this shape.
({ other: 1 }) satisfies Schemas["DataDocument"]["value"];

console.log("the generated TypeScript client works");
