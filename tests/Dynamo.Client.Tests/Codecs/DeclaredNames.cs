using System.Text.Json;

namespace Dynamo.Client.Tests.Codecs;

/// <summary>The naming policy of the changelog's upgrade step, which keeps the names that the codec Json wrote.</summary>
internal sealed class DeclaredNames : JsonNamingPolicy
{
    public static JsonSerializerOptions Options { get; } = new() { PropertyNamingPolicy = new DeclaredNames() };

    public override string ConvertName(string name) => name;
}
