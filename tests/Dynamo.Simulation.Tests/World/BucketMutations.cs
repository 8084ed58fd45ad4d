using System.Text;
using System.Text.Json.Nodes;
using Akka.Actor;
using Dynamo.Core.Linearizable;
using Dynamo.Core.Membership;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.World;

/// <summary>Breaks the patches and the quorum rule of buckets in the messages that a process receives.</summary>
internal static class BucketMutations
{
    public static object Apply(SimProcess process, object message)
    {
        switch (process.World.Mutation, message)
        {
            case (WireMutation.PagesIgnorePR, ClientBatch batch):
                return new ClientBatch([.. batch.Requests.Select(request =>
                    request is ListRequest or QueryRequest ? request with { Quorum = request.Quorum with { PR = 0 } } : request)]);
            case (WireMutation.RestoresIgnoreMoves or WireMutation.StopsIgnoreMoves, ClusterDirectory { State: var state } directory):
                var unmoved = state.BucketTable.Map((_, bucket) => bucket with { Move = null });
                return directory with { State = state with { BucketTable = unmoved } };
            case (WireMutation.RefusedPatchesApply, PatchBucket { Patch: { SetsFields: true } patch }):
                NodePaths.GossiperAt(process.System!, new(process.Name, process.Port))
                    .Tell(new PatchBucket(patch with { Values = patch.Values.Remove("feed"), Sites = null, IfVersion = null }),
                        ActorRefs.Nobody);
                return message;
            // The slow command has read the options before the TTL was changed.
            case (WireMutation.PatchesWriteBack, PatchBucket { Patch: var patch } order) when patch.Values.ContainsKey("warn-siblings"):
                var read = patch.Over(process.World.Cluster!.Shape.Default with { TtlMs = (long)(Workload.BriefTtl * 1000) });
                return order with { Patch = patch.With(read) with { IfVersion = null } };
            case (WireMutation.PromisesDoNotBind, Votes votes):
                return new Votes([.. votes.All.Select(vote => vote.Kind == VoteKind.Outbid ? Vote.InFavour : vote)]);
            case (WireMutation.ProposalsNotAdopted, Votes votes):
                return new Votes([.. votes.All.Select(vote => vote.Set?.HasProposal() == true ? Vote.InFavour : vote)]);
            case (WireMutation.LateVotesDropped, Votes votes)
                when process.World.Cluster!.Members.All(node => node.Disk.Stall > TimeSpan.Zero):
                return new Votes([.. votes.All.Select(_ => Vote.Abstention)]);
            case (WireMutation.FullDisksOnlyAbstain, Votes votes):
                return new Votes([.. votes.All.Select(vote => vote.Kind == VoteKind.Full ? Vote.Abstention : vote)]);
            case (WireMutation.RequirementsDropped, ClientBatch batch):
                return new ClientBatch(
                    [.. batch.Requests.Select(request => request with { RequiresLinearizable = false })]);
            case (WireMutation.ProtectionIgnored, AuditNote note): return note with { Buckets = [] };
            case (WireMutation.OperationIdsUnseen, ClientReplies replies):
                return replies with { Replies = [.. replies.Replies.Select(WithOtherOperationIds)] };
            case ( >= WireMutation.LinesNotStored and <= WireMutation.CursorsSavedEarly, ClientBatch batch):
                return new ClientBatch(
                    [.. batch.Requests.Select(request => request is PutRequest put ? Broken(put, process.World.Mutation) : request)]);
            default: return message;
        }
    }

    private static PutRequest Broken(PutRequest put, WireMutation mutation) =>
        (mutation, put.Key.Bucket, Encoding.UTF8.GetString(put.Key.SortKey)) switch
        {
            (WireMutation.LinesNotStored, LedgerUsers.Lines, _) =>
                put with { IsDelete = true, Value = default, Terms = null, Content = null },
            (WireMutation.LeasesExpireEarly, _, "") when put.Terms?.TtlMs > 0 => put with { Terms = put.Terms with { TtlMs = 1000 } },
            (WireMutation.FencesExpire, _, "fence") => put with { Terms = put.Terms! with { TtlMs = 1000 } },
            (WireMutation.CursorsSavedEarly, _, "cursor") => put with { Value = FromNow(put.Value) },
            _ => put,
        };

    private static byte[] FromNow(ReadOnlyMemory<byte> checkpoint)
    {
        var json = JsonNode.Parse(checkpoint.Span)!;
        json["cursor"] = Client.DynamoWatch.Now;
        return Encoding.UTF8.GetBytes(json.ToJsonString());
    }

    private static ClientReply WithOtherOperationIds(ClientReply reply)
    {
        if (reply is not GetReply { Values: [var value] } got) return reply;
        var changed = Encoding.UTF8.GetString(value.Span).Replace("\"debit-", "\"other-", StringComparison.Ordinal);
        return got with { Values = [Encoding.UTF8.GetBytes(changed)] };
    }
}
