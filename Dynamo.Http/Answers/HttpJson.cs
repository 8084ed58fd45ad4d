using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Dynamo.Client.Documents;
using Dynamo.Http.Documents;

namespace Dynamo.Http.Answers;

/// <summary>How documents are read and written, compiled ahead: no reflection when a node starts.</summary>
[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull, UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    NumberHandling = JsonNumberHandling.Strict, AllowDuplicateProperties = false)]
[JsonSerializable(typeof(string))]
[JsonSerializable(typeof(KeyDocument))]
[JsonSerializable(typeof(TypedValue))]
[JsonSerializable(typeof(DataDocument))]
[JsonSerializable(typeof(ReceiptDocument))]
[JsonSerializable(typeof(BatchGet))]
[JsonSerializable(typeof(BatchPut))]
[JsonSerializable(typeof(BatchDocument))]
[JsonSerializable(typeof(KeysDocument))]
[JsonSerializable(typeof(KeyName))]
[JsonSerializable(typeof(QueryDocument))]
[JsonSerializable(typeof(TotalDocument))]
[JsonSerializable(typeof(DeletedItemsDocument))]
[JsonSerializable(typeof(IndexOrder))]
[JsonSerializable(typeof(IndexesDocument))]
[JsonSerializable(typeof(Dictionary<string, JsonElement>))]
[JsonSerializable(typeof(JsonObject))]
[JsonSerializable(typeof(FeedLine))]
[JsonSerializable(typeof(BucketLine))]
[JsonSerializable(typeof(BucketsDocument))]
[JsonSerializable(typeof(CounterUpdate))]
[JsonSerializable(typeof(SetUpdate))]
[JsonSerializable(typeof(RegisterUpdate))]
[JsonSerializable(typeof(FlagUpdate))]
[JsonSerializable(typeof(MapUpdate))]
[JsonSerializable(typeof(Problem))]
[JsonSerializable(typeof(HealthDocument))]
[JsonSerializable(typeof(StatusDocument))]
[JsonSerializable(typeof(RingDocument))]
[JsonSerializable(typeof(TransfersDocument))]
[JsonSerializable(typeof(HintsDocument))]
[JsonSerializable(typeof(TopDocument))]
[JsonSerializable(typeof(GrantsDocument))]
[JsonSerializable(typeof(RevokeOrder))]
[JsonSerializable(typeof(DefaultAccessOrder))]
[JsonSerializable(typeof(LiveDocument))]
[JsonSerializable(typeof(BucketSizesDocument))]
[JsonSerializable(typeof(PreviewDocument))]
[JsonSerializable(typeof(ExplanationDocument))]
[JsonSerializable(typeof(StagedDocument))]
[JsonSerializable(typeof(PlanDocument))]
[JsonSerializable(typeof(CommitDocument))]
[JsonSerializable(typeof(DrainDocument))]
[JsonSerializable(typeof(JoinOrder))]
[JsonSerializable(typeof(LeaveOrder))]
[JsonSerializable(typeof(ReplaceOrder))]
[JsonSerializable(typeof(ForceRemoveOrder))]
[JsonSerializable(typeof(CommitOrder))]
[JsonSerializable(typeof(DrainOrder))]
[JsonSerializable(typeof(FeedOrder))]
[JsonSerializable(typeof(FeedSettingDocument))]
internal sealed partial class HttpJson : JsonSerializerContext
{
    /// <summary>Text as it is: the answers are JSON, and never a part of a page.</summary>
    public static HttpJson Plain => field ??= new(new JsonSerializerOptions(Default.Options!) { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });
}
