# Rails' Active Record: three migrations, reads and writes, the schema that `rails db:migrate` dumps, and back.
require "active_record"
require "stringio"

ActiveRecord::Base.establish_connection(ENV.fetch("DATABASE_URL"))
ActiveRecord::Migration.verbose = false
migrations = ActiveRecord::MigrationContext.new(File.join(__dir__, "migrate"), ActiveRecord::SchemaMigration)
migrations.migrate(20260102000000)

class Article < ActiveRecord::Base
  has_many :comments, dependent: :destroy
  validates :title, presence: true
end

class Comment < ActiveRecord::Base
  belongs_to :article
end

first = Article.create!(title: "Soup", body: "Boil water.", price: "1.50")
Article.create!(title: "Rice")
first.comments.create!(author: "ada")
first.comments.create!(author: "bo")
first.with_lock { first.update!(status: "public") }

p Article.find(first.id).slice(:title, :status, :price).values.map(&:to_s)
p Article.order(:title).pluck(:title, :status), Article.first.title, Article.last.title
p Article.joins(:comments).group(:title).count, Article.where("title LIKE ?", "R%").exists?
p Article.includes(:comments).order(:title).map { |article| article.comments.map(&:author).sort }
p Article.where(created_at: 1.hour.ago..).count, Article.find_or_create_by!(title: "Rice").status

begin
  Article.create!(title: "Soup")
rescue ActiveRecord::RecordNotUnique => e
  p e.class
end
Article.transaction do
  Article.update_all(body: "gone")
  raise ActiveRecord::Rollback
end
p first.reload.body

first.destroy!
p Article.count, Comment.count

Article.last.comments.create!
migrations.migrate
schema = ActiveRecord::SchemaDumper.dump(ActiveRecord::Base.connection, StringIO.new).string
puts schema.lines.grep(/^  /)
Article.reset_column_information
class Reader < ActiveRecord::Base; end
reader = Reader.create!(address: "192.0.2.7").reload
p [reader.id.size, reader.address.to_s, reader.score, reader.seen_at.class]
now = Time.now
Article.upsert_all([{ title: "Rice", tags: %w[a b], extra: { n: 1 }, created_at: now, updated_at: now }], unique_by: :title)
p Article.where("extra @> ? AND ? = ANY (tags)", { n: 1 }.to_json, "b").pluck(:title, :tags, :extra)
p ActiveRecord::Base.connection.reset_pk_sequence!("articles"), Article.create!(title: "Pie").slice(:id, :status)

migrations.migrate(0)
2.times { eval(schema) } # as `rails db:schema:load` does
p ActiveRecord::Base.connection.tables.sort
