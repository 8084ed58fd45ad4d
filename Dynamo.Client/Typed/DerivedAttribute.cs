namespace Dynamo.Client.Typed;

/// <summary>
/// Marks a member that follows from the other members. <see cref="DynamoCodec.Document{T}()"/> writes the member, so
/// that indexes and other programs can use it, and skips it when it reads.
/// </summary>
/// <remarks>A write is still refused if the member holds state that a read does not derive again.</remarks>
[AttributeUsage(AttributeTargets.Property | AttributeTargets.Field)]
public sealed class DerivedAttribute : Attribute;
